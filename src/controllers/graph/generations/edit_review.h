// Tells the author of a graph what an edit of its workers will do to requests. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "kinds/graph/graph_deployment.h"

namespace dynamod::controllers::graph {

struct EditFinding {
  std::size_t component = 0;
  std::string message = {};
  bool is_refusal = false;  // Only an edit that gives wrong answers is refused.
};

// The status of `stored` tells which suffix the workers have.
[[nodiscard]] std::vector<EditFinding> review_edit(const kinds::DynamoGraphDeployment& stored,
                                                   const kinds::DynamoGraphDeployment& graph);

// Warns of roles that do not fit each other from the start.
[[nodiscard]] std::vector<EditFinding> review_new_graph(const kinds::DynamoGraphDeployment& graph);

}  // namespace dynamod::controllers::graph
