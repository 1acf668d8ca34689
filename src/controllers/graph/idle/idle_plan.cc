#include "controllers/graph/idle/idle_plan.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/idle/idle_review.h"
#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/status/pod_trouble.h"
#include "controllers/graph/status/rolling_update.h"

namespace dynamod::controllers::graph {

namespace {

using kinds::IdleState;

constexpr Duration kRestingRecheck = std::chrono::seconds(5);
constexpr Duration kWakingRecheck = std::chrono::seconds(1);
// An engine may crash once or twice because the GPU's last user is still ending.
constexpr std::int32_t kToleratedCrashes = 2;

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

bool has_failed(const std::shared_ptr<const kube::Pod>& pod) {
  const auto has_attempts_left = [](const kube::ContainerStatus& container) {
    return !container.ready && container.restart_count < kToleratedCrashes &&
           (container.state.terminated || container.last_state.terminated);
  };
  return !pod_trouble({pod}).empty() &&
         std::ranges::none_of(pod->status.container_statuses, has_attempts_left);
}

PodProgress progress_of(const kinds::Component& wanted, const ObservedComponent& role) {
  std::int32_t ready = 0;
  std::int32_t starting = 0;
  std::int32_t failed = 0;
  for (const auto& pod : role.pods) {
    if (pod->metadata.deleting() || kube::ended(*pod) || pod->spec.node_name.empty()) continue;
    ++(kube::is_ready(*pod) ? ready : has_failed(pod) ? failed : starting);
  }
  if (!role.stored || starting > 0 ||
      role.stored->status.observed_generation != role.stored->metadata.generation)
    return PodProgress::kStarting;
  if (ready == 0) return failed > 0 ? PodProgress::kHopeless : PodProgress::kAwaitRoom;
  if (failed > 0) return PodProgress::kSomeFail;
  // The graph's Ready would flicker if waking ended before the workload has counted its pods.
  const bool is_counted = serves({.deployment = role.stored, .current = true});
  const bool is_complete = !wanted.multinode && ready == wanted.replicas.value_or(1);
  return is_complete && !is_counted ? PodProgress::kStarting : PodProgress::kServing;
}

IdleScene scene_of_graph(const kinds::DynamoGraphDeployment& graph) {
  IdleScene scene{.has_gateway = false,
                  .wants_replicas = false,
                  .is_updating = is_under_way(graph.status.rolling_update),
                  .cache_outlives_pods = true};
  if (graph.metadata.annotations.contains(kinds::kIdleAfterAnnotation))
    scene.idle_after =
        kinds::parse_idle_after(graph.metadata.annotation(kinds::kIdleAfterAnnotation));
  return scene;
}

void add_role(const kinds::DynamoGraphDeployment& graph, const kinds::Component& wanted,
              const ObservedComponent& role, IdleScene& scene) {
  if (role.stored) scene.state = std::max(scene.state, kinds::idle_state_of(role.stored->metadata));
  if (wanted.replicas == 0) return;
  scene.wants_replicas = true;
  scene.has_gateway |= wants_gateway(graph) && serves_gateway(agent_role(wanted));
  scene.is_edited |= !role.stored || role.is_edited ||
                     role.restarted_by != past_of(graph, *role.stored).restarted_by;
  scene.is_updating |= role.stored && role.stored->metadata.annotations.contains(kReleasedPods);
  scene.cache_outlives_pods &= !wanted.model_ref || cache_outlives_pods(wanted);
  const PodProgress progress = progress_of(wanted, role);
  scene.pods = std::min(scene.pods, progress);
  if (progress == PodProgress::kHopeless) scene.pod_trouble = pod_trouble(role.pods);
}

Duration recheck_after(const IdleScene& scene, const IdleStep& step) {
  if (step.state == IdleState::kWaking || step.state == IdleState::kStarting) return kWakingRecheck;
  if (step.reason != kinds::IdleReason::kInUse) return kRestingRecheck;
  const Duration left = scene.demand.quiet_from + *scene.idle_after - scene.now;
  return std::clamp(left, kWakingRecheck, kRestingRecheck);
}

}  // namespace

std::string IdlePlan::Base::sentence() const {
  return fmt::format("The workers of {} {}", name, step.message);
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
                     const Pods& gateways, const kinds::ServingFacts& facts, DemandWatch& demand) {
  const kube::ObjectKey key = graph.metadata.key();
  const auto has_state = [](const ObservedComponent& role) {
    return role.stored && kinds::idle_state_of(role.stored->metadata) != IdleState::kAwake;
  };
  if (!graph.metadata.annotations.contains(kinds::kIdleAfterAnnotation) &&
      std::ranges::none_of(observed.states, has_state)) {
    demand.forget(key);
    return {};
  }
  demand.follow(key, gateways);
  IdlePlan plan{.recheck_after = kRestingRecheck};
  for (const auto& [name, roles] : workers_by_base(observed)) {
    IdleScene scene = scene_of_graph(graph);
    for (const std::size_t i : roles)
      add_role(graph, observed.components[i], observed.states[i], scene);
    scene.models = facts.needs(key.ns, name);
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
  for (RenderedComponent& component : rendered.components) {
    const IdleState state = plan.state_of(component.name);
    json::object& object = component.object.object;
    json::object& annotations = make_object(make_object(object, "metadata"), "annotations");
    annotations.erase(kinds::kIdleStateAnnotation);
    if (state != IdleState::kAwake) annotations[kinds::kIdleStateAnnotation] = to_string(state);
    if (state == IdleState::kIdle) make_object(object, "spec")["replicas"] = 0;
  }
}

}  // namespace dynamod::controllers::graph
