// The annotation is on the graph and not in a pod template, so changing it replaces no pod.
#include "controllers/graph/render/disruption_budget.h"

#include <utility>

#include "controllers/graph/gateway/gateway_plan.h"
#include "controllers/graph/names.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/gateway_pod.h"
#include "kinds/graph/graph_validation.h"
#include "kube/encode.h"

namespace dynamod::controllers::graph {

namespace {

kube::ObjectKey budget_key(const kube::ObjectMeta& graph, std::string_view component) {
  return {graph.ns, object_name(graph.name, component)};
}

Wanted render_budget(const kube::ObjectMeta& graph, std::string_view component) {
  const kube::Labels labels{{std::string(kComponentLabel), std::string(component)},
                            {std::string(kinds::kGraphDeploymentLabel), graph.name}};
  Wanted budget = wanted_object(kDisruptionBudgets, budget_key(graph, component), labels);
  budget.object["spec"] = json::object{
      {"selector", json::object{{"matchLabels", kube::to_json(labels)}}},
      {"maxUnavailable", pods_or_percent(graph.annotation(kinds::kDisruptionBudgetAnnotation))},
      // Otherwise a pod that keeps crashing would block the drain of its node.
      {"unhealthyPodEvictionPolicy", "AlwaysAllow"}};
  return budget;
}

}  // namespace

bool wants_budgets(const kinds::DynamoGraphDeployment& graph) {
  return !graph.metadata.annotation(kinds::kDisruptionBudgetAnnotation).empty();
}

std::vector<kube::ObjectKey> unwanted_budgets(const kinds::DynamoGraphDeployment& graph) {
  std::vector<kube::ObjectKey> keys{budget_key(graph.metadata, kinds::kGatewayType)};
  for (const kinds::Component& component : graph.spec.components)
    keys.push_back(budget_key(graph.metadata, component.name));
  for (const Wanted& budget : render_budgets(graph)) std::erase(keys, budget.key());
  return keys;
}

std::vector<Wanted> render_budgets(const kinds::DynamoGraphDeployment& graph) {
  std::vector<Wanted> budgets;
  if (!wants_budgets(graph)) return budgets;
  for (const kinds::Component& component : graph.spec.components) {
    if (component.type != kinds::kPlanner)
      budgets.push_back(render_budget(graph.metadata, component.name));
  }
  if (wants_gateway(graph)) budgets.push_back(render_budget(graph.metadata, kinds::kGatewayType));
  return budgets;
}

}  // namespace dynamod::controllers::graph
