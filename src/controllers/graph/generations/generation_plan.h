// Takes a graph from one generation of workers to the next, in three steps:
//   1. The frontends are replaced if they would not see the new namespace. The workers' edit waits.
//   2. All workers get the new suffix, and update_plan.h releases their old pods.
//   3. Once no old pod is left, the Deployments get the user's strategy back.
// An update within one generation, such as a restart or any edit of plain engines, has only the
// last two. Each step follows from what can be observed, so the operator may stop at any point.
// Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "controllers/graph/generations/observed_workers.h"
#include "controllers/graph/render/render_graph.h"
#include "controllers/graph/status/update_report.h"

namespace dynamod::controllers::graph {

struct GenerationPlan {
  Generation generation = {};
  // Why the workers' edit is not written yet.
  enum class Delay : std::uint8_t {
    kNone,
    kFrontends,  // A frontend would not see the new workers.
    kHandover,   // See UpdatePlan::postpones_edit.
    kLastStep,   // The previous update must first stop the pods that have lost their partners.
  };

  Delay delay = Delay::kNone;
  std::vector<Addition> notes = {};
  Pods marks_to_toggle = {};  // See toggle_mark().
  UpdateReport report = {};

  // No event announces the next step, so the caller must plan again soon.
  [[nodiscard]] bool is_under_way() const {
    return delay != Delay::kNone || report.is_under_way || !marks_to_toggle.empty() ||
           generation.oldest_running;
  }
};

[[nodiscard]] GenerationPlan plan_generation(const kinds::DynamoGraphDeployment& graph,
                                             const ObservedGraph& observed,
                                             const kinds::ServingFacts& facts, WallTime now);

// Adds the plan's notes to `rendered`. While the plan has a delay, it puts the stored
// workers back, with their new replicas, and leaves out the added ones.
void follow_plan(const GenerationPlan& plan, const ObservedGraph& observed,
                 RenderedGraph& rendered);

}  // namespace dynamod::controllers::graph
