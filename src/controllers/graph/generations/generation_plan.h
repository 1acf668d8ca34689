// Takes a graph from one generation of workers to the next, in three steps:
//   1. The frontends are replaced if they would not see the new namespace. The workers' edit waits.
//   2. All workers get the new suffix, and pacing.h releases their old pods.
//   3. Once no old pod is left, the Deployments get the user's strategy back.
// Each step follows from the stored objects alone, so the operator may stop at any point. Pure.
//
// Workers that can let the base model answer for an adapter are also paced when they are replaced
// within their generation, such as by a restart.
#pragma once

#include <vector>

#include "controllers/graph/generations/observed_workers.h"
#include "controllers/graph/render/render_graph.h"

namespace dynamod::controllers::graph {

struct GenerationPlan {
  Generation generation = {};
  bool awaits_frontends = false;
  std::vector<Addition> notes = {};

  // No event announces the next step, so the caller must plan again soon.
  [[nodiscard]] bool is_under_way() const {
    return awaits_frontends || !generation.released_pods.empty();
  }
};

struct GenerationTimes {
  WallTime now = {};
  WallTime operator_started_at = {};
};

[[nodiscard]] GenerationPlan plan_generation(const kinds::DynamoGraphDeployment& graph,
                                             const ObservedGraph& observed, GenerationTimes times);

// Adds the plan's notes to `rendered`. While the plan awaits the frontends, it puts the stored
// workers back, with their new replicas.
void follow_plan(const GenerationPlan& plan, const ObservedGraph& observed,
                 RenderedGraph& rendered);

}  // namespace dynamod::controllers::graph
