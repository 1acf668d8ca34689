// Decides what a worker loses when its pods stop, and warns of settings with which idling does not
// work, or works badly. Pure.
#pragma once

#include <optional>
#include <string>

#include "kinds/graph/graph_component.h"
#include "kinds/graph/graph_deployment.h"

namespace dynamod::controllers::graph {

// The pods of `dynamod serve` on one machine are processes that use the machine's own files.
[[nodiscard]] bool is_served_on_one_machine(const kinds::DynamoGraphDeployment& graph);

// Returns whether the agent's adapter cache is on storage that new pods get again. A hostPath
// counts only if the pod cannot start on another node. The worker is one of inherited_components().
[[nodiscard]] bool cache_outlives_pods(const kinds::DynamoGraphDeployment& graph,
                                       const kinds::Component& inherited_worker);

// Returns why the graph's kinds::kIdleAfterAnnotation has no effect, and what to do. Returns
// nothing if it is absent or usable.
[[nodiscard]] std::optional<std::string> idle_setting_warning(
    const kinds::DynamoGraphDeployment& graph);

// Returns a warning if the worker can idle, and then downloads its base weights at each start. A
// model argument that cannot be read causes none.
[[nodiscard]] std::optional<std::string> idle_download_warning(
    const kinds::DynamoGraphDeployment& graph, const kinds::Component& inherited_worker);

}  // namespace dynamod::controllers::graph
