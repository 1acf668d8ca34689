// Explains the state of a graph, and which models a paused update of its workers waits for. Pure.
#pragma once

#include <optional>
#include <vector>

#include "kinds/graph/graph_deployment.h"
#include "ui/diagnosis/why/scene.h"

namespace dynamod::diagnosis {

// Returns the graph that the user asked about, as NAME or dgd/NAME. Returns nothing if there is no
// such graph, or if the name is also that of a model.
[[nodiscard]] std::optional<kinds::DynamoGraphDeployment> asked_graph(const ModelFacts& facts);

[[nodiscard]] std::vector<Finding> check_graph(const kinds::DynamoGraphDeployment& graph,
                                               const ModelFacts& facts,
                                               const ui::ShellCommands& commands);

// Returns a broken finding if an update is paused because new workers cannot serve this model.
[[nodiscard]] std::optional<Finding> check_paused_update(const Scene& scene);

// Does the same for the base model of `workers`, which needs no DynamoModel.
[[nodiscard]] std::optional<Finding> check_paused_base(const ModelFacts& facts,
                                                       const std::vector<kube::Pod>& workers,
                                                       const ui::ShellCommands& commands);

}  // namespace dynamod::diagnosis
