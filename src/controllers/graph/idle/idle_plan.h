// Applies idle_step.h to each base model of a graph: it reads the scene from the observed graph,
// and writes the result into the rendered component deployments and the graph's status.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "controllers/graph/generations/observed_workers.h"
#include "controllers/graph/idle/demand_watch.h"

namespace dynamod::controllers::graph {

struct IdlePlan {
  struct Base {
    std::string name = {};
    std::vector<std::string> components = {};  // The graph gives each of these some replicas.
    kinds::IdleState before = kinds::IdleState::kAwake;
    IdleStep step = {};

    // "The workers of MODEL are waking"
    [[nodiscard]] std::string sentence() const;
  };

  std::vector<Base> bases = {};  // It is empty if the graph has nothing to do with idling.
  // No event announces that the idle time has passed, or that a model was edited.
  std::optional<Duration> recheck_after = {};

  [[nodiscard]] kinds::IdleState state_of(const std::string& component) const;
  // Returns the graph's condition Idle, without its generation and time.
  [[nodiscard]] std::optional<kube::Condition> condition() const;
};

struct IdleSources {
  Pods gateways;  // These are the pods of the graph's gateway.
  const kinds::ServingFacts& facts;
  DemandWatch& demand;
  WallTime now;
};

// The stopped workers get zero replicas in `observed`, so that no update is planned for them.
[[nodiscard]] IdlePlan plan_idling(const kinds::DynamoGraphDeployment& graph,
                                   ObservedGraph& observed, const IdleSources& sources);

// Gives the rendered workers their state, and the stopped ones zero replicas. It comes after
// rendering, so that a new scaling adapter still starts at the graph's count.
void follow_idle_plan(const IdlePlan& plan, RenderedGraph& rendered);

}  // namespace dynamod::controllers::graph
