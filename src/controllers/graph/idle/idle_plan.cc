#include "controllers/graph/idle/idle_plan.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/idle/idle_review.h"
#include "controllers/graph/idle/role_start.h"
#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/names.h"
#include "controllers/graph/status/rolling_update.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {

namespace {

using kinds::IdleState;

constexpr Duration kRestingRecheck = std::chrono::seconds(5);
constexpr Duration kWakingRecheck = std::chrono::seconds(1);

// Maps each base model behind the gateway to the indexes of its workers. A role without a modelRef
// belongs to the graph's only base model.
std::map<std::string, std::vector<std::size_t>> workers_by_base(const ObservedGraph& observed) {
  std::map<std::string, std::vector<std::size_t>> bases;
  std::vector<std::size_t> unnamed;
  for (std::size_t i = 0; i < observed.components.size(); ++i) {
    const kinds::Component& component = observed.components[i];
    if (!kinds::is_worker_type(component.type)) continue;
    if (component.model_ref) {
      bases[component.model_ref->name].push_back(i);
    } else if (component.type != kinds::kWorker) {
      unnamed.push_back(i);
    }
  }
  if (bases.size() == 1)
    bases.begin()->second.insert(bases.begin()->second.end(), unnamed.begin(), unnamed.end());
  return bases;
}

// `dynamod serve` has no spare GPU for new workers, so its requests wait for them as for a wake.
bool stops_for_edit(const kinds::DynamoGraphDeployment& graph, const kinds::Component& wanted,
                    const ObservedComponent& role) {
  if (!role.stored || !role.is_edited || !is_served_on_one_machine(graph)) return false;
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(wanted.pod_template)};
  return pod.annotation(kStrategy) == "Recreate";
}

IdleScene scene_of_graph(const kinds::DynamoGraphDeployment& graph) {
  IdleScene scene{.has_gateway = false, .wants_replicas = false, .cache_outlives_pods = true};
  if (graph.metadata.annotations.contains(kinds::kIdleAfterAnnotation))
    scene.idle_after =
        kinds::parse_idle_after(graph.metadata.annotation(kinds::kIdleAfterAnnotation));
  return scene;
}

void add_role(const kinds::DynamoGraphDeployment& graph, const kinds::Component& wanted,
              const ObservedComponent& role, WallTime now, IdleScene& scene) {
  if (role.stored) scene.state = std::max(scene.state, kinds::idle_state_of(role.stored->metadata));
  if (wanted.replicas == 0) return;
  scene.wants_replicas = true;
  scene.has_gateway |= wants_gateway(graph) && serves_gateway(agent_role(wanted));
  scene.is_edited |= !role.stored || role.is_edited ||
                     role.restarted_by != past_of(graph, *role.stored).restarted_by;
  scene.edit_stops_all |= stops_for_edit(graph, wanted, role);
  // An update of another base model may be waiting for this one's GPU.
  const auto& update = graph.status.rolling_update;
  scene.is_updating |=
      is_under_way(update) && std::ranges::count(update->updated_components, wanted.name) == 0;
  scene.cache_outlives_pods &= !wanted.model_ref || cache_outlives_pods(graph, wanted);
  RoleStart start = judge_start(wanted, role, now);
  if (start.progress >= scene.pods) return;
  scene.pods = start.progress;
  scene.pod_trouble = std::move(start.trouble);
}

Duration recheck_after(const IdleScene& scene, const IdleStep& step) {
  if (step.state == IdleState::kWaking || step.state == IdleState::kStarting) return kWakingRecheck;
  if (step.reason != kinds::IdleReason::kInUse) return kRestingRecheck;
  const Duration left = scene.demand.quiet_from + *scene.idle_after - scene.now;
  return std::clamp(left, kWakingRecheck, kRestingRecheck);
}

}  // namespace

std::string IdlePlan::Base::sentence() const {
  std::string text = fmt::format("The workers of {} {}", name, step.message);
  if (text.ends_with('.')) text.pop_back();  // A pod's message may have one.
  return text;
}

IdleState IdlePlan::state_of(const std::string& component) const {
  for (const Base& base : bases) {
    if (std::ranges::count(base.components, component) > 0) return base.step.state;
  }
  return IdleState::kAwake;
}

std::optional<kube::Condition> IdlePlan::condition() const {
  if (bases.empty()) return std::nullopt;
  kube::Condition condition{.type = std::string(kinds::kIdleCondition),
                            .status = kube::ConditionStatus::kFalse};
  kinds::IdleReason reason = kinds::IdleReason::kInUse;
  for (const Base& base : bases) {
    if (base.step.state == IdleState::kIdle) condition.status = kube::ConditionStatus::kTrue;
    reason = std::min(reason, base.step.reason);
    condition.message += (condition.message.empty() ? "" : ". ") + base.sentence();
  }
  condition.reason = to_string(reason);
  return condition;
}

IdlePlan plan_idling(const kinds::DynamoGraphDeployment& graph, ObservedGraph& observed,
                     const IdleSources& sources) {
  DemandWatch& demand = sources.demand;
  const kube::ObjectKey key = graph.metadata.key();
  const auto has_state = [&](std::size_t i) {
    const ObservedComponent& role = observed.states[i];
    return (role.stored && kinds::idle_state_of(role.stored->metadata) != IdleState::kAwake) ||
           stops_for_edit(graph, observed.components[i], role);
  };
  if (!graph.metadata.annotations.contains(kinds::kIdleAfterAnnotation) &&
      std::ranges::none_of(std::views::iota(0UZ, observed.states.size()), has_state)) {
    demand.forget(key);
    return {};
  }
  const auto bases = workers_by_base(observed);
  const auto names = std::views::keys(bases);
  demand.follow(key, sources.gateways, {names.begin(), names.end()});
  IdlePlan plan{.recheck_after = kRestingRecheck};
  for (const auto& [name, roles] : bases) {
    IdleScene scene = scene_of_graph(graph);
    for (const std::size_t i : roles)
      add_role(graph, observed.components[i], observed.states[i], sources.now, scene);
    scene.models = sources.facts.needs(key.ns, name);
    demand.describe(key, name, scene);
    IdlePlan::Base base{.name = name, .before = scene.state, .step = next_idle_step(scene)};
    demand.note_step(key, name, base.step);
    plan.recheck_after = std::min(*plan.recheck_after, recheck_after(scene, base.step));
    for (const std::size_t i : roles) {
      kinds::Component& component = observed.components[i];
      if (component.replicas != 0) base.components.push_back(component.name);
      if (base.step.state == IdleState::kIdle) component.replicas = 0;
    }
    plan.bases.push_back(std::move(base));
  }
  return plan;
}

void follow_idle_plan(const IdlePlan& plan, RenderedGraph& rendered) {
  if (plan.bases.empty()) return;
  // This outlasts the annotation, so that requests wait for the last start too.
  if (rendered.gateway && *rendered.gateway) (*rendered.gateway)->watches_idling = true;
  for (RenderedComponent& component : rendered.components) {
    const IdleState state = plan.state_of(component.name);
    json::object& object = component.object.object;
    json::object& annotations = make_object(make_object(object, "metadata"), "annotations");
    annotations.erase(kinds::kIdleStateAnnotation);
    if (state != IdleState::kAwake) annotations[kinds::kIdleStateAnnotation] = to_string(state);
    if (state == IdleState::kIdle) make_object(object, "spec")["replicas"] = 0;
    // Additions become events at each write, but a stop or a wake changes nothing that they
    // describe. An edit leads to kStarting.
    const auto stops_or_wakes = [&](const IdlePlan::Base& base) {
      return (base.before != IdleState::kAwake || state != IdleState::kAwake) &&
             std::ranges::count(base.components, component.name) > 0;
    };
    if (state != IdleState::kStarting && std::ranges::any_of(plan.bases, stops_or_wakes))
      component.additions.clear();
  }
}

}  // namespace dynamod::controllers::graph
