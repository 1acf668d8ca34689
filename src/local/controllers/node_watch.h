// Whether nodes live, and what that means: taints that follow a node's conditions, pods that are
// not ready because nobody runs them, and pods of a node that is no more. Pure.
#pragma once

#include <optional>
#include <vector>

#include "local/controllers/pod.h"

namespace dynamod::controllers::builtin {

// A node that did not renew its lease for this long is not heard of any more.
inline constexpr Duration kNodeSilence = std::chrono::seconds(50);  // as in Kubernetes

// The taints the node shall have: what its conditions and spec.unschedulable say, and all others as
// they are.
[[nodiscard]] std::vector<Taint> taints_of(const Node& node, WallTime now);

// The condition Ready of a node that is silent; nothing when it says so already.
[[nodiscard]] std::optional<kube::PodCondition> silent_condition(const Node& node, WallTime now);

}  // namespace dynamod::controllers::builtin
