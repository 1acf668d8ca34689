// One walk over the components in their order.
#include "controllers/graph/apply/restart.h"

#include <algorithm>

namespace dynamod::controllers::graph {

namespace {

std::vector<std::string> order_of(const kinds::RestartStrategy& strategy,
                                  const std::vector<ComponentProgress>& components) {
  std::vector<std::string> names;
  names.reserve(components.size());
  for (const ComponentProgress& component : components) names.push_back(component.name);
  std::ranges::sort(names);
  if (strategy.order.empty()) return names;
  std::vector<std::string> order = strategy.order;
  for (const std::string& name : names)
    if (std::ranges::find(order, name) == order.end()) order.push_back(name);
  return order;
}

}  // namespace

RestartPlan plan_restart(const kinds::DynamoGraphDeployment& graph,
                         const std::vector<ComponentProgress>& components) {
  RestartPlan plan{.status = graph.status.restart};
  for (const ComponentProgress& component : components)
    plan.ids[component.name] = component.restarted_by;
  if (!graph.spec.restart) return plan;

  const std::string& id = graph.spec.restart->id;
  const bool done_before =
      plan.status && plan.status->observed_id == id && plan.status->phase == "Completed";
  const kinds::RestartStrategy strategy =
      graph.spec.restart->strategy.value_or(kinds::RestartStrategy{});
  const bool one_by_one = strategy.type == kinds::RestartType::kSequential && !done_before;
  std::vector<std::string> in_progress;
  for (const std::string& name : order_of(strategy, components)) {
    const auto component = std::ranges::find(components, name, &ComponentProgress::name);
    if (component == components.end()) continue;
    plan.ids[name] = id;
    if (component->restarted_by == id && component->ready) continue;
    in_progress.push_back(name);
    if (one_by_one) break;
  }
  if (done_before) return plan;
  plan.status = kinds::RestartStatus{.observed_id = id,
                                     .phase = in_progress.empty() ? "Completed" : "Restarting",
                                     .in_progress = std::move(in_progress)};
  return plan;
}

}  // namespace dynamod::controllers::graph
