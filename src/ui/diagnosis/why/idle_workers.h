// Explains workers that are idle, waking or unable to wake, and why a graph's workers stay. Pure.
#pragma once

#include <optional>

#include "kinds/graph/graph_deployment.h"
#include "ui/diagnosis/report.h"
#include "ui/shell_command.h"
#include "ui/view/view.h"

namespace dynamod::diagnosis {

// Returns nothing if the workers of `base` are awake. `worst_pod` is the finding about those of its
// pods that do not run, if there is one. It provides the remedy for a failed wake.
[[nodiscard]] std::optional<Finding> check_idle_base(const view::Base& base,
                                                     const std::optional<Finding>& worst_pod,
                                                     const ui::ShellCommands& commands);

// Reports the graph's condition Idle, if it has one.
[[nodiscard]] std::optional<Finding> check_idle_graph(const kinds::DynamoGraphDeployment& graph,
                                                      const ui::ShellCommands& commands);

}  // namespace dynamod::diagnosis
