// Where a workload has its pod templates, and whether its pods form groups that share one engine.
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/document/json.h"

namespace dynamod::install {

enum class PodRole : std::uint8_t {
  kLeader,    // A workload's only template has this role too.
  kFollower,  // a LeaderWorkerSet's workerTemplate
};

[[nodiscard]] const json::object& pod_template_of(const json::object& workload,
                                                  PodRole role = PodRole::kLeader);
[[nodiscard]] json::object& make_pod_template(json::object& workload, PodRole role);

[[nodiscard]] bool has_two_templates(const json::object& workload);

// Gives a LeaderWorkerSet with one template a copy of it as its leaderTemplate.
void add_leader_template(json::object& workload);

enum class Layout : std::uint8_t {
  kSinglePods,
  kPartOfGroup,    // the engine's other ranks are in pods that are not known
  kStatefulGroup,  // all pods of the StatefulSet are one group
  kLeaderGroups,   // a LeaderWorkerSet whose leaders are the endpoints
  kServingGroups,  // a LeaderWorkerSet whose pods are all endpoints
};

// `engine` is the engine's container; of a LeaderWorkerSet, the followers'.
[[nodiscard]] Layout layout_of(const json::object& workload, const json::object& engine);

// Whether followers are created only once their leader is ready.
[[nodiscard]] bool starts_leader_first(const json::object& workload);

// Whether an update may stop every engine before it has started a new one.
[[nodiscard]] bool has_update_gap(const json::object& workload, Layout layout);

// The LoRA flags whose values differ between two ranks of one engine.
[[nodiscard]] std::vector<std::string> differing_lora_flags(const json::object& leader,
                                                            const json::object& follower);

}  // namespace dynamod::install
