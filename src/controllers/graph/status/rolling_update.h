// How far the replacement of a graph's workers is, as Dynamo's operator tells it. Pure.
#pragma once

#include <optional>

#include "controllers/graph/status/report_graph.h"

namespace dynamod::controllers::graph {

// It begins when a worker has pods of an older spec and nobody asked for a restart, and ends when
// all workers serve. The last one stays known. Nothing if there was none.
[[nodiscard]] std::optional<kinds::RollingUpdateStatus> report_rolling_update(
    const kinds::DynamoGraphDeployment& graph, const GraphOutcome& outcome, WallTime now);

[[nodiscard]] bool is_under_way(const std::optional<kinds::RollingUpdateStatus>& update);

}  // namespace dynamod::controllers::graph
