// How the agent watches a running engine: the metrics that it reads, the routes that report a pause
// or a sleep, and the requests that show whether the model still runs.
//
// A sleeping vLLM has released the memory that a load writes to, and yet accepts the load. So loads
// wait at every level of sleep, even at level 0, which keeps the weights on the GPU. Only the
// metrics tell a pause from a sleep. SGLang keeps its adapter slots, so its loads never wait.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/engines/engine_traits.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {

enum class MetricMeaning : std::uint8_t {
  kRunning,
  kWaiting,
  kWaitingForCapacity,  // It excludes the requests that lack a batch slot.
  kTokens,
  kCacheUsage,
  kAwake,
  kInFlight,        // Requests that a Dynamo worker has taken, and not answered in full.
  kCacheConfig,     // its labels give the size of the prefix cache
  kCacheTokens,     // its value does
  kAdapterHistory,  // never read: it gains a series for each set of adapters, and loses none
};

struct MetricRule {
  EngineKind engine;
  MetricMeaning meaning;
  std::string_view name;
  std::string_view label = {};  // only series with this NAME="VALUE" count
  Versions versions = {};
  Evidence evidence = Evidence::kExecuted;
};

// Returns the rules of all engines and versions, because a page shows which metrics it has.
[[nodiscard]] std::span<const MetricRule> metric_rules();
// Null for a metric that the table lacks.
[[nodiscard]] const MetricRule* find_metric(std::string_view name);

// An empty member means that the engine has no such thing.
struct WatchRules {
  EngineKind engine;
  std::string_view metrics_path = {};
  // Honours ?name[]=NAME. With several API servers it answers such a query with an empty page.
  std::string_view filtered_metrics_path = {};
  std::string_view rank_label = {};   // tells data-parallel ranks apart
  std::string_view rank_header = {};  // sends a completion to one of them
  // Both answer with a member that has the route's name, and exist only where the engine can be
  // told to sleep. The first is also true during a pause.
  std::string_view sleep_path = {};
  std::string_view pause_path = {};
  std::string_view ready_path = {};  // 503 during a pause, and after a failed health check
  std::string_view probe_path = {};  // generates a token, or succeeds on any request's output
  // Members that ask for the log-probabilities of a prompt, where a second request in the same
  // batch can end the engine.
  std::span<const std::string_view> unbatchable_members = {};
  Versions versions = {};
  Evidence evidence = Evidence::kExecuted;
};

[[nodiscard]] const WatchRules& watch_rules(EngineKind engine);

// Whether the JSON `body` sets one of WatchRules::unbatchable_members, at any depth.
[[nodiscard]] bool is_unbatchable(EngineKind engine, std::string_view body);

struct ProbeRequest {
  std::string path;
  std::string content_type;
  std::string body;
};

// The smallest POST for each kind of model, the most common first.
[[nodiscard]] std::vector<ProbeRequest> probe_requests(const std::string& model);

}  // namespace dynamod::engines
