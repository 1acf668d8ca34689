// The settings of a gateway.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/text/url.h"
#include "gateway/publishing/sources.h"
#include "gateway/workers/worker_pod.h"
#include "http/body/memory_limits.h"
#include "kinds/model/folder.h"
#include "protocol/inference/request_body.h"
#include "protocol/telemetry/trace_settings.h"

namespace dynamod::gateway {

// Leaves time for an answer within the 10 minutes that the SDKs wait.
inline constexpr Duration kHoldLimitMax = std::chrono::minutes(5);

// Load balancers usually cut a connection that has been silent for 60 s.
inline constexpr Duration kStreamKeepAlive = std::chrono::seconds(45);

inline constexpr std::size_t kBodyMemoryDefault = std::size_t{256} << 20;

// The --router-mode of Dynamo's frontend, which decides whether a request can be pinned.
enum class RouterMode : std::uint8_t { kOther, kRoundRobin, kKv };

// A gateway on a user's machine that has no keys refuses web pages; see requests/local_callers.h.
enum class OpenTo : std::uint8_t {
  kAnyCaller,
  kPrograms,       // Other machines may call it, under names that it cannot know.
  kLocalPrograms,  // It listens only on loopback.
};

struct GatewayOptions {
  std::string name_space = {};
  std::vector<std::string> base_models = {};  // empty: all of the namespace
  // If it is set, requests go to Dynamo's frontend instead of to the agents.
  std::optional<Url> frontend = std::nullopt;
  // How long a request waits for a worker, for its adapter's download and load, or for the
  // gateway's own memory.
  Duration hold_limit = std::chrono::seconds(30);
  std::size_t body_memory_bytes = kBodyMemoryDefault;
  bool access_log = false;
  bool awaits_models = false;   // see Router::startup()
  bool watches_idling = false;  // See IdleWatch.
  // Limits the wait for the start of an answer, and for each further piece. Agents end the requests
  // of a stalled engine much earlier.
  Duration answer_limit = std::chrono::minutes(30);
  // Limits how long a client's connection may be idle.
  Duration idle_limit = std::chrono::minutes(2);
  std::size_t body_bytes_max = inference::kRequestBytesMax;
  OpenTo open_to = OpenTo::kAnyCaller;
  std::vector<std::string> cors_origins = {};     // Each comes from parse_origin().
  std::vector<std::string> forward_headers = {};  // Each comes from parse_forward_header().
  bool keeps_stream_options = false;              // no engine is asked for a stream's usage
  std::string graph = {};                         // if set, only its pods are workers
  // These three matter only with `frontend`.
  RouterMode frontend_router_mode = RouterMode::kOther;
  std::optional<engines::EngineVersion> frontend_version = {};
  bool no_fair_queue = false;
  // Zero turns it off. Unless it is set, it is kStreamKeepAlive, and does not apply to a held
  // request.
  std::optional<Duration> stream_keep_alive = std::nullopt;
  // If it has no memory limit, that of a graph's gateway applies.
  http::ProcessLimits process = {};
  std::size_t request_bytes = http::kRequestBytes;
  telemetry::TraceSettings traces = {};
  PublishOptions publish = {};
  std::vector<kinds::Folder> folders = {};
  std::size_t folder_models_max = 10'000;  // No flag sets it.
};

[[nodiscard]] inline http::MemoryLimits limits_of(const GatewayOptions& options) {
  http::ProcessLimits process = options.process;
  if (process.memory_bytes == 0)
    process.memory_bytes = http::gateway_memory_bytes(options.body_memory_bytes);
  http::MemoryLimits limits =
      http::memory_limits(process, options.body_memory_bytes, options.request_bytes);
  // Thousands of long prompts may wait for their turn. But a user who has lowered the budget wants
  // to save memory, so then it bounds them too.
  if (options.body_memory_bytes >= kBodyMemoryDefault) limits.prompt_bytes = limits.total_bytes / 2;
  return limits;
}

[[nodiscard]] inline Upstream upstream_of(const GatewayOptions& options) {
  return options.frontend ? Upstream::kFrontend : Upstream::kAgents;
}

}  // namespace dynamod::gateway
