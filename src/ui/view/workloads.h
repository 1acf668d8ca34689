// Groups pods by the workload that creates them. Pure.
#pragma once

#include <memory>
#include <set>
#include <span>
#include <string>

#include "kube/pod.h"

namespace dynamod::view {

// Returns the arguments of `kubectl dynamo slots` that name the pod's workload, or "" if it has
// none. Names of objects and values of labels need no quotes.
[[nodiscard]] std::string workload_words(const kube::ObjectMeta& pod);

// Returns the pods that a rollout is replacing: a later pod of their workload has another template,
// and its containers are ready.
[[nodiscard]] std::set<const kube::Pod*> superseded_pods(
    std::span<const std::shared_ptr<const kube::Pod>> pods);

}  // namespace dynamod::view
