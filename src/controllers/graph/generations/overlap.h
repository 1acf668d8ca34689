// Keeps a frontend from using the workers of another graph. A prefix of Dynamo namespaces also
// matches graphs whose names start alike, such as chat-staging beside chat.
#pragma once

#include <string>

#include "controllers/graph/caches.h"
#include "controllers/graph/generations/observed_workers.h"

namespace dynamod::controllers::graph {

// Returns why the graph must not be applied as it is rendered, or "" if it may. `suffix` is the one
// that its workers are to have. An overlap that already runs is left alone, and so is a prefix
// that the user wrote.
[[nodiscard]] std::string find_overlap(const Caches& caches,
                                       const kinds::DynamoGraphDeployment& graph,
                                       const ObservedGraph& observed, const RenderedGraph& rendered,
                                       const std::string& suffix);

// Returns whether a graph whose name starts this one's has not been reconciled yet. Its frontend
// must be known before this graph can be judged.
[[nodiscard]] bool awaits_namesake(const Caches& caches, const kinds::DynamoGraphDeployment& graph);

}  // namespace dynamod::controllers::graph
