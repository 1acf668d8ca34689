// Chooses the old pods that an update stops next, and checks that no adapter leaves with them.
// Pure.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "controllers/graph/generations/pacing.h"
#include "controllers/graph/generations/updated_role.h"

namespace dynamod::controllers::graph {

// A ReplicaSet stops the ready pods with the lowest cost first.
inline constexpr std::string_view kDeletionCost = "controller.kubernetes.io/pod-deletion-cost";

// Returns the ready pods that go if the role may have lost `released` old ones. Kubernetes stops
// exactly these, once they have the lowest deletion cost.
[[nodiscard]] Pods next_to_stop(const UpdatedRole& role, std::int32_t released);

// Returns the merge patch that marks a pod as next to stop, or that takes the mark back.
[[nodiscard]] json::value toggle_mark(const kube::Pod& pod);

struct HandoverState {
  Handover state = Handover::kDone;
  std::vector<const kinds::ServedAdapter*> awaited = {};  // The worst cases come first.
};

// Says whether frontends route an adapter's name to a Dynamo namespace.
using IsRouted = std::function<bool(const std::string& name, const std::string& name_space)>;

// An adapter stays served if some Dynamo namespace, or the plain engines, still have a ready holder
// in each stage without the `leaving` pods. `adapters` outlive the result.
[[nodiscard]] HandoverState check_handover(std::span<const kinds::ServedAdapter> adapters,
                                           std::span<const UpdatedRole> roles,
                                           const std::set<std::string>& leaving,
                                           const IsRouted& is_routed);

}  // namespace dynamod::controllers::graph
