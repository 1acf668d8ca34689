// What the agent says on the wire: the texts of a stock Dynamo worker 1.6, byte for byte, and what
// only an agent adds. Pure.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/revision.h"
#include "base/result.h"
#include "protocol/lora/endpoint_reason.h"
#include "protocol/placement/holdings.h"
#include "protocol/worker/lora_api.h"

namespace dynamod::agent {

struct Reply {
  int status = 200;
  std::string body;
  std::string content_type = "application/json";

  friend bool operator==(const Reply&, const Reply&) = default;
};

[[nodiscard]] Reply loaded(const std::string& name);
[[nodiscard]] Reply already_loaded(const std::string& name);
[[nodiscard]] Reply swapped(const std::string& name);
[[nodiscard]] Reply unloaded(const std::string& name);
[[nodiscard]] Reply accepted(const std::string& name);
// A stock worker answers this with 500; for whoever wants it gone, it is.
[[nodiscard]] Reply not_loaded(const std::string& name, const std::vector<std::string>& others);

struct Refusal {
  lora::EndpointReason reason = lora::EndpointReason::kLoadFailed;
  std::string message;
  lora::Cause cause = lora::Cause::kUnknown;
};

// Without a name: the request itself was wrong. "reason" is the agent's own field.
[[nodiscard]] Reply refused(const Refusal& refusal, const std::optional<std::string>& name);
// While the engine starts, and when it has no LoRA. `handler` is "load_lora", "unload_lora" or
// "list_loras".
[[nodiscard]] Reply no_handler(std::string_view handler, const std::optional<std::string>& name);

// What only an agent lists, beside "adapters".
struct ListExtras {
  std::string_view engine = {};
  std::vector<std::string> capabilities = {};
  placement::Slots slots = {};
  bool has_gateway = false;
  json::array resident = {};  // the adapters in the engine that are not kept
  json::array loading = {};   // the loads on demand that have not ended
  placement::EngineProgress progress = placement::EngineProgress::kNormal;
  std::vector<worker::VersionFailure> failures = {};
  json::array first_loads = {};  // See FirstLoads.
};

// `served` are the kept names that the engine answers to.
[[nodiscard]] Reply listed(const std::vector<std::string>& served,
                           const std::vector<worker::AdapterReport>& adapters,
                           ListExtras extras);

enum class Readiness : std::uint8_t { kStarting, kReady, kWithoutLora };
// `denial` is why the engine denies the agent; its "reason" and "message" are the agent's own
// fields.
[[nodiscard]] Reply health(Readiness readiness, Duration uptime,
                           const std::optional<Refusal>& denial = std::nullopt);

// Adds the agent's own field "warning" to a JSON reply.
[[nodiscard]] Reply with_warning(Reply reply, const std::string& warning);

[[nodiscard]] Reply plain(int status, std::string text);

// The body of a POST, or the refusal of the web framework under a stock worker.
[[nodiscard]] std::expected<worker::LoadRequest, Reply> read_load_request(
    std::string_view content_type, std::string_view body);
// The members "uid", "revision", "terms", "peers", "knownDigest" and "listingLimitMs" of a load or
// a resolve. Error kInvalid.
[[nodiscard]] Result<adapter::Pin> read_pin(const json::object& request);

}  // namespace dynamod::agent
