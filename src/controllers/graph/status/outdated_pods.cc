// The table of faults that a restart fixes. Each shows in one variable of one container.
#include "controllers/graph/status/outdated_pods.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/workload/workload.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {

namespace {

enum class Cure : std::uint8_t { kAdded, kRemoved, kTurnedOn };

struct RestartGain {
  std::string_view variable;
  Cure cure;
  std::string_view text;
};

constexpr std::string_view kOwnWorkersOnly =
    "keep the frontend from using the workers of a graph whose name starts with this one's";

constexpr auto kRestartGains = std::to_array<RestartGain>(
    {{engines::kDynamoLoraVariable, Cure::kRemoved,
      "let the frontend serve in its router mode, in which it now answers 404"},
     {"DYN_NAMESPACE_PREFIX", Cure::kRemoved, kOwnWorkersOnly},
     {"DYN_NAMESPACE_PREFIX_STRICT", Cure::kAdded, kOwnWorkersOnly},
     {engines::kWorkerSuffixVariable, Cure::kAdded,
      "return the worker to the Dynamo namespace of the graph's other workers"},
     {"DYN_HEALTH_CHECK_ENABLED", Cure::kTurnedOn,
      "turn on Dynamo's health check, which restarts a worker that fails its requests"},
     {engines::kDynamoVersionVariable, Cure::kAdded,
      "tell placement its runtimeVersionOverride, since Dynamo before 1.3 needs a copy on each "
      "worker"},
     {"DYNAMOD_ENGINE_API_KEY_FILE", Cure::kAdded, "let the agent follow a rotated API key"},
     {"DYNAMOD_ENGINE_ADMIN_KEY_FILE", Cure::kAdded, "let the agent follow a rotated admin key"}});

// Returns the variable's literal value in the first container that has one.
std::optional<std::string> value_in_pods(const Wanted& workload, std::string_view variable) {
  for (const std::string_view path : pod_template_paths(workload.type)) {
    for (const json::value& container :
         array_at(object_at(workload.object, path), "spec.containers")) {
      if (auto value = literal_env(array_in(fields_of(container), "env"), variable)) return value;
    }
  }
  return std::nullopt;
}

bool is_gained(const RestartGain& gain, const Wanted& kept, const Wanted& rendered) {
  const std::optional<std::string> before = value_in_pods(kept, gain.variable);
  const std::optional<std::string> after = value_in_pods(rendered, gain.variable);
  if (gain.cure == Cure::kTurnedOn) return before != "true" && after == "true";
  return gain.cure == Cure::kAdded ? !before && after : before && !after;
}

}  // namespace

std::string outdated_text(const Wanted& kept, const Wanted& rendered) {
  std::vector<std::string_view> gains;
  for (const RestartGain& gain : kRestartGains) {
    if (is_gained(gain, kept, rendered)) gains.push_back(gain.text);
  }
  const std::string text =
      "Its pods are kept as they are; this version would make them otherwise, and will with the "
      "next change of the spec or the next restart";
  if (gains.empty()) return text;
  return fmt::format("{}. A restart (spec.restart.id) would {}", text, fmt::join(gains, ", and "));
}

}  // namespace dynamod::controllers::graph
