// The steps of one reconcile: look back, plan a restart, render, apply, report.
#include "controllers/graph/graph_controller.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "controllers/graph/apply/extensions.h"
#include "controllers/graph/apply/finalizer.h"
#include "controllers/graph/apply/ownership.h"
#include "controllers/graph/apply/restart.h"
#include "controllers/graph/gateway/render_gateway.h"
#include "controllers/graph/generations/generation_plan.h"
#include "controllers/graph/generations/handover.h"
#include "controllers/graph/generations/overlap.h"
#include "controllers/graph/idle/idle_review.h"
#include "controllers/graph/picker/endpoint_picker.h"
#include "controllers/graph/render/disruption_budget.h"
#include "controllers/graph/status/report_component.h"
#include "controllers/graph/status/rolling_update.h"
#include "kinds/graph/graph_validation.h"
#include "kinds/settings/ignored_settings.h"

namespace dynamod::controllers::graph {

namespace {

using kinds::DynamoGraphDeployment;

constexpr Duration kWaitPeriod = std::chrono::seconds(1);  // for a name that is about to be free
constexpr Duration kInstallationPoll =
    std::chrono::seconds(5);  // for a CRD, a permission or a name
constexpr Duration kWarningCheckPeriod = std::chrono::minutes(10);  // for a warning that expires

std::vector<kube::OwnerReference> account_owners(const Caches& caches, const std::string& ns,
                                                 std::string_view type) {
  std::vector<kube::OwnerReference> owners;
  for (const GraphPtr& graph : caches.graphs.by_index(kBySharedAccount, (ns + "/").append(type))) {
    if (!graph->metadata.deleting()) owners.push_back(owner_of(*graph, OwnerRole::kSharer));
  }
  return owners;
}

// Those from a backup count, because workers of Dynamo's operator do not have the usual names.
std::vector<ComponentPtr> components_of(const Caches& caches, const DynamoGraphDeployment& graph) {
  std::vector<ComponentPtr> found = caches.components.by_index(kByOwner, graph.metadata.uid);
  for (const ComponentPtr& one :
       caches.components.by_index(kByFormerGraph, graph.metadata.key().text())) {
    if (std::ranges::count(graph.spec.components, one->spec.name, &kinds::Component::name) > 0)
      found.push_back(one);
  }
  return found;
}

std::vector<ComponentProgress> progress_of(const DynamoGraphDeployment& graph,
                                           const GraphPast& past) {
  std::vector<ComponentProgress> progress;
  for (const kinds::Component& component : graph.spec.components) {
    const auto chosen = past.chosen.find(component.name);
    if (chosen == past.chosen.end()) {
      progress.push_back({.name = component.name});
      continue;
    }
    const ComponentState state{.name = component.name,
                               .object = chosen->second->metadata.name,
                               .deployment = chosen->second,
                               .current = true};
    progress.push_back({.name = component.name,
                        .restarted_by = past_of(graph, *chosen->second).restarted_by,
                        .ready = serves(state)});
  }
  return progress;
}

GraphContext context_of(const Caches& caches, const DynamoGraphDeployment& graph,
                        const GraphPast& past, const RestartPlan& restart) {
  GraphContext context{.scaled = caches.scaled_replicas(graph)};
  for (const auto& [name, deployment] : past.chosen)
    context.past[name] = past_of(graph, *deployment);
  for (const auto& [name, id] : restart.ids) context.past[name].restarted_by = id;
  if (has_component_of(graph, kinds::kPlanner))
    context.planners = account_owners(caches, graph.metadata.ns, kinds::kPlanner);
  if (has_component_of(graph, kinds::kEpp))
    context.pickers = account_owners(caches, graph.metadata.ns, kinds::kEpp);
  return context;
}

// Returns whether a component is new, or gets other pods. Scaling and a takeover are no edits.
bool is_edited(const GraphPast& past, const RenderedGraph& rendered) {
  return std::ranges::any_of(rendered.components, [&past](const RenderedComponent& component) {
    const auto stored = past.chosen.find(component.name);
    if (stored == past.chosen.end()) return true;
    const std::string_view source = stored->second->metadata.annotation(kSource);
    return !source.empty() &&
           source != text_in(object_at(component.object.object, "metadata.annotations"), kSource);
  });
}

bool changes_gateway(const Caches& caches, const GatewayPlan& gateway) {
  const ChildPtr live = caches.children.find(kDeployments, gateway.key);
  return !live || !is_made_from(*live, gateway_source(gateway));
}

// Without a webhook, nothing else keeps a misspelt annotation for keys from opening the gateway.
std::string find_misspelling(const Caches& caches, const DynamoGraphDeployment& graph,
                             const GatewayPlan& gateway) {
  if (has_gateway_keys(graph) || !changes_gateway(caches, gateway)) return "";
  const auto problems = kinds::added_unknown_settings(DynamoGraphDeployment(), graph);
  return problems.empty() ? "" : kube::problems_text(problems);
}

// Clients may still call the frontend of a graph that runs unguarded, so that waits for an edit.
bool guards_frontends(const Caches& caches, const DynamoGraphDeployment& graph,
                      const GraphPast& past, const GatewayPlan& gateway, bool has_edit) {
  const auto is_guarded = [](const auto& chosen) {
    return chosen.second->metadata.annotations.contains(kBehindGateway);
  };
  return needs_frontend_guard(graph) && (has_edit || changes_gateway(caches, gateway) ||
                                         std::ranges::any_of(past.chosen, is_guarded));
}

}  // namespace

Async<runtime::Requeue> GraphController::reconcile(kube::ObjectKey key) {
  const GraphPtr graph = services_.caches.graphs.find(key);
  if (!graph) {
    statuses_.forget(key);
    demand_.forget(key);
    idle_gauges_.show(key, {});
    co_return runtime::Requeue{};
  }
  // What was made for it goes by its owner references; nothing of it is made again.
  if (graph->metadata.deleting()) {
    CO_CHECK(co_await drop_finalizer<DynamoGraphDeployment>(services_.client, graph));
    co_return runtime::Requeue{};
  }
  const kube::Verdict verdict = kinds::validate_graph(*graph);
  if (verdict.ok()) co_return co_await bring_about(graph);
  // The webhook refuses it, where there is one. What was made for it before is left as it is.
  GraphOutcome refused{.invalid = kube::problems_text(verdict.problems)};
  co_return co_await report(graph, std::move(refused));
}

Async<runtime::Requeue> GraphController::bring_about(GraphPtr graph) {
  for (const kube::ResourceType& extension : extensions_needed(*graph)) {
    const Result<> watched = co_await services_.caches.children.watch_extension(extension);
    if (watched) continue;
    GraphOutcome blocked{.error = watched.error().message};
    co_return co_await report_and_poll(graph, std::move(blocked));
  }
  const GraphPast past = look_back(*graph, components_of(services_.caches, *graph));
  const RestartPlan restart = plan_restart(*graph, progress_of(*graph, past));
  GraphContext context = context_of(services_.caches, *graph, past, restart);
  ObservedGraph observed = observe_graph(services_.caches, *graph, past, context);
  const Pods gateway_pods = services_.caches.children.pods.by_index(
      kByComponent, gateway_key(graph->metadata.key()).text());
  const IdlePlan idling = plan_idling(
      *graph, observed, {gateway_pods, serving_facts_, demand_, services_.clock.wall()});
  const GenerationPlan plan =
      plan_generation(*graph, observed, serving_facts_, services_.clock.wall());
  context.generation = plan.generation;
  RenderedGraph rendered = render_graph(*graph, context);
  follow_plan(plan, observed, rendered);
  follow_idle_plan(idling, rendered);
  if (!rendered.gateway) {
    GraphOutcome refused{.invalid = rendered.gateway.error().message};
    co_return co_await report(graph, std::move(refused));
  }
  const bool has_edit = is_edited(past, rendered);
  if (observed.is_new && awaits_namesake(services_.caches, *graph))
    co_return runtime::Requeue{kWaitPeriod};
  if (has_edit) {
    GraphOutcome refused{.invalid = find_overlap(services_.caches, *graph, observed, rendered,
                                                 plan.generation.suffix)};
    if (!refused.invalid.empty()) co_return co_await report_and_poll(graph, std::move(refused));
  }
  std::optional<GatewayPlan> gateway = *std::move(rendered.gateway);
  if (gateway) {
    GraphOutcome refused{.invalid = find_misspelling(services_.caches, *graph, *gateway)};
    if (!refused.invalid.empty()) co_return co_await report(graph, std::move(refused));
  }
  if (gateway && guards_frontends(services_.caches, *graph, past, *gateway, has_edit)) {
    const Result<> watched = co_await services_.caches.children.watch_extension(kNetworkPolicies);
    GraphOutcome blocked{.error = watched ? "" : watched.error().message};
    if (!watched) co_return co_await report_and_poll(graph, std::move(blocked));
    guard_frontends(*graph, frontend_callers_, rendered);
  }

  GraphOutcome outcome{.restart = restart.status,
                       .awaits_frontends = plan.delay == GenerationPlan::Delay::kFrontends,
                       .update = plan.report,
                       .idle = idling.condition()};
  Tally tally;
  CO_CHECK(co_await apply_all(graph, std::move(rendered), &outcome, &tally));
  if (!tally.error) record_idling(*graph, idling);
  for (ComponentState& component : outcome.components)
    component.idle_state = idling.state_of(component.name);
  if (gateway) {
    CO_TRY(outcome.gateway, co_await gateways_.ensure(graph, *std::move(gateway), &tally));
  } else {
    CO_CHECK(co_await gateways_.remove(graph));
  }
  if (!tally.error) CO_CHECK(co_await remove_surplus(graph, &past, &outcome));
  const Result<> marked = co_await toggle_marks(plan.marks_to_toggle);
  if (!marked && !tally.error) tally.error = marked.error();
  outcome.foreign = tally.foreign;
  if (tally.error) outcome.error = tally.error->message;
  CO_TRY(const auto again, co_await report(graph, std::move(outcome)));
  if (tally.error) co_return std::unexpected(*std::move(tally.error));
  if (tally.waiting || plan.is_under_way()) co_return runtime::Requeue{kWaitPeriod};
  if (const std::optional<Duration> soon = idling.recheck_after)
    co_return runtime::Requeue{std::min(*soon, again.after.value_or(*soon))};
  const bool is_warned = kube::find_condition(graph->status.conditions,
                                              kinds::kBaseWeightsChangedCondition) != nullptr;
  co_return is_warned && !again.after ? runtime::Requeue{kWarningCheckPeriod} : again;
}

// Kubernetes lets a write to a pod's status change its annotations, so the operator needs no
// permission to change the specs of pods.
Async<> GraphController::toggle_marks(Pods pods) {
  for (const auto& pod : pods) {
    const client::PatchOptions options{.subresource = "status",
                                       .resource_version = pod->metadata.resource_version};
    const Result<json::value> written = co_await services_.client.merge_patch(
        kube::Pod::kType, pod->metadata.key(), toggle_mark(*pod), options);
    if (!written && written.error().kind != Error::Kind::kNotFound &&
        written.error().kind != Error::Kind::kConflict)
      co_return std::unexpected(written.error());
  }
  co_return Result<>{};
}

Async<> GraphController::apply_all(GraphPtr graph, RenderedGraph rendered, GraphOutcome* outcome,
                                   Tally* tally) {
  std::vector<Wanted> wanted = std::move(rendered.first);
  const std::size_t others = wanted.size();
  for (RenderedComponent& component : rendered.components)
    wanted.push_back(std::move(component.object));
  std::ranges::move(rendered.adapters, std::back_inserter(wanted));
  CO_TRY(const auto objects, co_await services_.applier.apply(std::move(wanted), owner_of(*graph)));
  for (const AppliedObject& object : objects) tally->count(object);
  for (std::size_t i = 0; i < rendered.components.size(); ++i) {
    const AppliedObject& object = objects[others + i];
    const bool is_postponed = rendered.components[i].is_postponed;
    outcome->components.push_back({.name = rendered.components[i].name,
                                   .object = object.key.name,
                                   .deployment = services_.caches.components.find(object.key),
                                   .current = object.is_current() && !is_postponed});
    if (object.applied != Applied::kWritten) continue;
    for (const Addition& addition : rendered.components[i].additions)
      record(*graph,
             addition.is_warning ? runtime::EventType::kWarning : runtime::EventType::kNormal,
             addition.reason, addition.message);
  }
  co_return Result<>{};
}

// Older workers of Dynamo's own rollout serve until the chosen ones do.
Async<> GraphController::remove_surplus(GraphPtr graph, const GraphPast* past,
                                        const GraphOutcome* outcome) {
  for (const ComponentPtr& deployment : past->surplus) {
    const auto successor =
        std::ranges::find(outcome->components, deployment->spec.name, &ComponentState::name);
    if (successor != outcome->components.end() && !serves(*successor)) continue;
    CO_CHECK(co_await services_.applier.remove(kinds::DynamoComponentDeployment::kType,
                                               deployment->metadata));
  }
  for (const AdapterPtr& adapter :
       services_.caches.adapters.by_index(kByOwner, graph->metadata.uid)) {
    const auto component = std::ranges::find(
        graph->spec.components, adapter->spec.dgd_ref.component_name, &kinds::Component::name);
    if (component != graph->spec.components.end() && component->scaling_adapter) continue;
    CO_CHECK(co_await services_.applier.remove(kinds::DynamoGraphDeploymentScalingAdapter::kType,
                                               adapter->metadata));
  }
  for (const kube::ObjectKey& key : unwanted_budgets(*graph)) {
    if (const ChildPtr budget =
            services_.caches.children.find_owned(kDisruptionBudgets, key, graph->metadata))
      CO_CHECK(co_await services_.applier.remove(kDisruptionBudgets, budget->metadata));
  }
  const ChildPtr policy = services_.caches.children.find_owned(
      kNetworkPolicies, frontend_policy_key(graph->metadata.key()), graph->metadata);
  if (policy && !needs_frontend_guard(*graph))
    CO_CHECK(co_await services_.applier.remove(kNetworkPolicies, policy->metadata));
  const ChildPtr pool = services_.caches.children.find_owned(
      kInferencePools, pool_key(graph->metadata.key()), graph->metadata);
  if (pool && !has_component_of(*graph, kinds::kEpp))
    CO_CHECK(co_await services_.applier.remove(kInferencePools, pool->metadata));
  co_return Result<>{};
}

Async<runtime::Requeue> GraphController::report(GraphPtr graph, GraphOutcome outcome) {
  outcome.awaits_adoption = std::ranges::any_of(
      services_.caches.components.by_index(kByOwner, graph->metadata.uid),
      [](const ComponentPtr& one) { return one->metadata.annotation(kSource).empty(); });
  kinds::GraphDeploymentStatus status = report_graph(*graph, outcome, services_.clock.wall());
  const auto* before = kube::find_condition(graph->status.conditions, kinds::kReadyCondition);
  const auto* now = kube::find_condition(status.conditions, kinds::kReadyCondition);
  const bool was_ready = before != nullptr && before->status == kube::ConditionStatus::kTrue;
  const bool is_ready = now->status == kube::ConditionStatus::kTrue;
  const std::string message = now->message;
  const bool failed = status.state == kinds::GraphState::kFailed &&
                      (before == nullptr || before->message != message);
  std::vector<kube::Condition> warnings;
  for (const std::string_view type :
       {kinds::kUpdatePausedCondition, kinds::kBaseWeightsChangedCondition}) {
    const kube::Condition* warning = kube::find_condition(status.conditions, type);
    if (warning != nullptr && kube::find_condition(graph->status.conditions, type) == nullptr)
      warnings.push_back(*warning);
  }
  const bool is_news = failed || turns(graph->status.conditions, status.conditions) ||
                       status.restart != graph->status.restart;
  const Urgency urgency = is_news ? Urgency::kNow : Urgency::kSoon;
  const bool was_rolling = is_under_way(graph->status.rolling_update);
  const bool is_rolling = is_under_way(status.rolling_update);
  CO_TRY(const StatusStep step, co_await statuses_.write(graph, std::move(status), urgency));
  if (!step.written) co_return runtime::Requeue{step.later};
  if (is_rolling && !was_rolling)
    record(*graph, runtime::EventType::kNormal, "RollingUpdateStarted", "Starting rolling update");
  if (was_rolling && !is_rolling)
    record(*graph, runtime::EventType::kNormal, "RollingUpdateCompleted",
           "Rolling update completed");
  for (const kube::Condition& warning : warnings)
    record(*graph, runtime::EventType::kWarning, warning.type, warning.message);
  if (is_ready && !was_ready) {
    record(*graph, runtime::EventType::kNormal, "Ready", message);
    services_.log.info("Successfully reconciled", {{"graph", graph->metadata.key().text()}});
  }
  if (failed) record(*graph, runtime::EventType::kWarning, "ReconcileError", message);
  if (!outcome.foreign.empty())
    record(*graph, runtime::EventType::kWarning, "OwnershipConflict", outcome.foreign);
  co_return runtime::Requeue{};
}

// No event of the graph's own objects tells when such an obstacle has gone.
Async<runtime::Requeue> GraphController::report_and_poll(GraphPtr graph, GraphOutcome outcome) {
  CO_CHECK(co_await report(std::move(graph), std::move(outcome)));
  co_return runtime::Requeue{kInstallationPoll};
}

void GraphController::record_idling(const DynamoGraphDeployment& graph, const IdlePlan& plan) {
  using enum kinds::IdleState;
  idle_gauges_.show(graph.metadata.key(), plan);
  // The condition is absent when idling was just turned on, and outdated after an edit.
  const auto* reported = kube::find_condition(graph.status.conditions, kinds::kIdleCondition);
  if (!plan.bases.empty() &&
      (reported == nullptr || reported->observed_generation != graph.metadata.generation)) {
    for (const kinds::Component& component : inherited_components(graph)) {
      if (auto warning = idle_download_warning(graph, component))
        record(graph, runtime::EventType::kWarning, "CheckIdling", *std::move(warning));
    }
  }
  for (const IdlePlan::Base& base : plan.bases) {
    const kinds::IdleState state = base.step.state;
    if (state == base.before || state == kAwake || (state == kStarting && base.before != kIdle))
      continue;
    record(graph, state == kWakeFailed ? runtime::EventType::kWarning : runtime::EventType::kNormal,
           std::string(to_string(base.step.reason)), base.sentence());
    services_.log.info(base.sentence(), {{"graph", graph.metadata.key().text()}});
  }
}

void GraphController::record(const DynamoGraphDeployment& graph, runtime::EventType type,
                             std::string reason, std::string note) {
  services_.events.record(kube::reference_to(DynamoGraphDeployment::kType, graph.metadata), type,
                          std::move(reason), std::move(note));
}

}  // namespace dynamod::controllers::graph
