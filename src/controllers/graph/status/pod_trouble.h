// Why a rollout does not get on, in the words of the pod it hangs on.
#pragma once

#include <string>
#include <vector>

#include "controllers/graph/apply/children.h"

namespace dynamod::controllers::graph {

// "pod x: container main ended with exit code 1: ValueError: no such model", for the newest pod
// that waiting alone will not help; "" when there is none: pods that are starting are no trouble.
[[nodiscard]] std::string pod_trouble(const std::vector<std::shared_ptr<const kube::Pod>>& pods);

// Returns the same for the agents' containers alone.
[[nodiscard]] std::string agent_trouble(const std::vector<std::shared_ptr<const kube::Pod>>& pods);

// "pod x waits for its weights: Downloading: ...", for the newest such pod without a failure; ""
// when there is none.
[[nodiscard]] std::string weights_progress(const std::vector<std::shared_ptr<const kube::Pod>>& pods);

// What to append to that if an update waits for room that only the old pods can free; otherwise "".
[[nodiscard]] std::string stuck_update_remedy(
    const Child& workload, const std::vector<std::shared_ptr<const kube::Pod>>& pods);

}  // namespace dynamod::controllers::graph
