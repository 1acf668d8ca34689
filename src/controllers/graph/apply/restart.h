// spec.restart of a graph: which components get the new id now. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kinds/graph/graph_deployment.h"

namespace dynamod::controllers::graph {

struct ComponentProgress {
  std::string name = {};
  std::string restarted_by = {};  // the id in its pods now; "" for none
  bool ready = false;             // all of its pods are of its newest template, and serve
};

struct RestartPlan {
  std::map<std::string, std::string> ids = {};  // by component: what its pods carry from now on
  std::optional<kinds::RestartStatus> status = {};
};

// Parallel: all at once. Sequential: the next one when the one before serves again. An id that was
// done once is done, whatever becomes of the pods later; without spec.restart all stay as they are.
[[nodiscard]] RestartPlan plan_restart(const kinds::DynamoGraphDeployment& graph,
                                       const std::vector<ComponentProgress>& components);

}  // namespace dynamod::controllers::graph
