// The steps of one reconcile: render, keep the pods that are right, apply, report.
#include "controllers/graph/component_controller.h"

#include <algorithm>
#include <utility>

#include "base/document/json_fields.h"
#include "controllers/graph/apply/documents.h"
#include "controllers/graph/apply/finalizer.h"
#include "controllers/graph/apply/ownership.h"
#include "controllers/graph/generations/observed_workers.h"
#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/injection/default_agent.h"
#include "controllers/graph/render/accounts.h"
#include "controllers/graph/render/render_component.h"
#include "controllers/graph/status/outdated_pods.h"
#include "controllers/graph/status/pod_trouble.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/graph/graph_validation.h"
#include "kube/encode.h"
#include "protocol/engines/dynamo_namespace.h"

namespace dynamod::controllers::graph {

namespace {

using kinds::DynamoComponentDeployment;

constexpr Duration kWaitPeriod = std::chrono::seconds(1);  // for a name that is about to be free
constexpr kube::ResourceType kSecurityConstraints{"security.openshift.io", "v1",
                                                  "securitycontextconstraints",
                                                  "SecurityContextConstraints", false};

const kube::OwnerReference* graph_of(const DynamoComponentDeployment& component) {
  const kube::OwnerReference* owner = component.metadata.controller_owner();
  const bool is_graph = owner != nullptr && owner->kind == kinds::DynamoGraphDeployment::kType.kind;
  return is_graph ? owner : nullptr;
}

std::string namespace_to_see(const DynamoComponentDeployment& component) {
  const kube::ObjectMeta& meta = component.metadata;
  if (component.spec.type != kinds::kFrontend || !meta.annotations.contains(kWorkerSuffix))
    return "";
  return engines::suffixed_namespace(place_of(component).dynamo_namespace,
                                     meta.annotation(kWorkerSuffix));
}

// What its user wrote, without what does not concern pods. A graph says it for its components.
PodSource source_of(const DynamoComponentDeployment& component) {
  const std::string_view source = component.metadata.annotation(kSource);
  if (!source.empty())
    return {.source = std::string(source),
            .adopt = component.metadata.annotation(kAdopted) == source,
            .worker_namespace = namespace_to_see(component)};
  kinds::ComponentDeploymentSpec spec = component.spec;
  inherit_weights(spec, component.metadata);
  spec.replicas.reset();
  spec.min_available.reset();
  spec.scaling_adapter.reset();
  return {.source = fingerprint(kube::to_json(spec)),
          .adopt = component.status.observed_generation == component.metadata.generation};
}

// A Service that loses its last port must be headless, and its cluster IP cannot be changed.
ChildPtr service_to_replace(const Children& children, const DynamoComponentDeployment& component,
                            const std::vector<Wanted>& wanted) {
  const auto service = std::ranges::find(wanted, kServices, &Wanted::type);
  if (service == wanted.end() || string_at(service->object, "spec.clusterIP") != "None")
    return nullptr;
  const ChildPtr live = children.find_owned(kServices, service->key(), component.metadata);
  return live && string_at(live->spec, "clusterIP") != "None" ? live : nullptr;
}

}  // namespace

Async<runtime::Requeue> ComponentController::reconcile(kube::ObjectKey key) {
  const ComponentPtr component = services_.caches.components.find(key);
  if (!component) {
    statuses_.forget(key);
    told_outdated_.erase(key);
    co_return runtime::Requeue{};
  }
  if (component->metadata.deleting()) {
    CO_CHECK(co_await drop_finalizer<DynamoComponentDeployment>(services_.client, component));
    co_return runtime::Requeue{};
  }
  if (owner_is_going(*component)) co_return runtime::Requeue{};
  // Another operator made it for a graph: the graph comes first, and says whether its pods stay.
  if (graph_of(*component) != nullptr && component->metadata.annotation(kSource).empty())
    co_return runtime::Requeue{};
  co_return co_await bring_about(component);
}

// It will be deleted with its graph: nothing is made again for it.
bool ComponentController::owner_is_going(const DynamoComponentDeployment& component) const {
  const kube::OwnerReference* owner = graph_of(component);
  if (owner == nullptr) return false;
  const GraphPtr graph = services_.caches.graphs.find({component.metadata.ns, owner->name});
  return !graph || graph->metadata.deleting() || graph->metadata.uid != owner->uid;
}

Async<runtime::Requeue> ComponentController::bring_about(ComponentPtr component) {
  ComponentOutcome outcome;
  Tally tally;
  bool hopeless = false;
  auto rendered = co_await render(component);
  if (!rendered) {
    // What its user has to change does not get better by trying again; what the API server refuses
    // may.
    hopeless = rendered.error().kind == Error::Kind::kInvalid;
    tally.error = rendered.error();
  } else {
    CO_CHECK(co_await apply_all(component, *std::move(rendered), &outcome, &tally));
  }
  if (tally.error) outcome.error = tally.error->message;
  outcome.foreign = tally.foreign;
  CO_TRY(const auto again, co_await report(component, std::move(outcome)));
  if (tally.error && !hopeless) co_return std::unexpected(*std::move(tally.error));
  co_return tally.waiting ? runtime::Requeue{kWaitPeriod} : again;
}

// Asked once. A pod template stays until its spec changes, so a failure is not replaced by a guess.
Async<Platform> ComponentController::find_platform() {
  if (platform_) co_return *platform_;
  const Result<bool> has_constraints = co_await services_.client.serves(kSecurityConstraints);
  if (!has_constraints && has_constraints.error().kind != Error::Kind::kForbidden)
    co_return std::unexpected(has_constraints.error());
  platform_ = options_.platform;
  platform_->assigns_ids = has_constraints.value_or(false);
  co_return *platform_;
}

Async<ComponentController::Rendered> ComponentController::render(ComponentPtr component) {
  Rendered result;
  // Those of a graph were checked with it.
  if (graph_of(*component) == nullptr) {
    const kube::Verdict verdict = kinds::validate_component_deployment(*component);
    if (!verdict.ok()) co_return fail(Error::Kind::kInvalid, kube::problems_text(verdict.problems));
  }
  RenderOptions options = options_;
  CO_TRY(options.platform, co_await find_platform());
  const PodSource source = source_of(*component);
  Children& children = services_.caches.children;
  if (component->spec.multinode) CO_CHECK(co_await children.watch_extension(kLeaderWorkerSets));
  result.workload = workload_key(*component, children.sets_of(component->metadata));
  const ChildPtr live = children.find(workload_type(component->spec), result.workload);
  DynamoComponentDeployment completed = *component;
  inherit_weights(completed.spec, completed.metadata);
  // A graph has completed its components already.
  result.additions = complete_worker(completed.spec, completed.spec.backend_framework);
  // Pods that stay without an agent also keep their Service.
  const bool keeps_pods = live && is_made_from(*live, source);
  if (options_.agent_auth.has_tokens() &&
      (!keeps_pods || live->metadata.annotation(kAgent) == "inject")) {
    auto added = add_default_agent(completed.spec, completed.spec.backend_framework);
    if (added && !keeps_pods) result.additions.push_back(*std::move(added));
  }
  if (auto warning = review_worker(completed.spec, completed.spec.backend_framework);
      warning && graph_of(*component) == nullptr)
    result.additions.push_back(*std::move(warning));
  if (!options_.agent_auth.has_tokens() && agent_role(completed.spec) != AgentRole::kNone)
    result.additions.push_back(
        {.reason = "AgentAuthUnavailable",
         .message = "its agents take loads only from loopback, because the operator has no "
                    "--service-account: apply the current `dynamod manifests` or chart, then "
                    "restart the graph",
         .is_warning = true});
  // A workload without an owner comes from a backup, perhaps of another namespace.
  const bool pods_stay = live && live->metadata.annotation(kSource) == source.source &&
                         live->metadata.controller_owner() != nullptr;
  if (!pods_stay) options.pull_secrets = co_await pull_secrets_.of(component->metadata.ns);
  CO_TRY(result.objects, render_component(completed, options));
  make_object(result.objects.front().object, "metadata")["name"] = result.workload.name;
  const Wanted fresh = result.objects.front();
  if (keep_pods(result.objects.front(), live.get(), source) == PodUpkeep::kOutdated)
    result.outdated = outdated_text(result.objects.front(), fresh);
  const bool has_account =
      graph_of(*component) == nullptr && completed.metadata.annotation(kDiscoveryBackend) != "etcd";
  if (!has_account) co_return result;
  // First, because pods cannot be made without their account.
  const Place place = place_of(completed);
  std::vector<Wanted> objects = discovery_account(place.ns, place.graph);
  std::ranges::move(result.objects, std::back_inserter(objects));
  result.objects = std::move(objects);
  co_return result;
}

Async<> ComponentController::apply_all(ComponentPtr component, Rendered rendered,
                                       ComponentOutcome* outcome, Tally* tally) {
  std::vector<Wanted> wanted = rendered.objects;
  if (const ChildPtr service = service_to_replace(services_.caches.children, *component, wanted))
    CO_CHECK(co_await services_.applier.remove(kServices, service->metadata));
  CO_TRY(const auto objects,
         co_await services_.applier.apply(std::move(wanted), owner_of(*component)));
  for (const AppliedObject& object : objects) {
    tally->count(object);
    if (object.type != workload_type(component->spec)) continue;
    outcome->current = object.is_current();
    if (object.applied != Applied::kWritten) continue;
    for (const Addition& addition : rendered.additions)
      record(*component,
             addition.is_warning ? runtime::EventType::kWarning : runtime::EventType::kNormal,
             addition.reason, addition.message);
  }
  if (!rendered.outdated.empty()) tell_outdated(*component, rendered.outdated);
  const Children& children = services_.caches.children;
  outcome->deployment = children.find(workload_type(component->spec), rendered.workload);
  const auto& pods = component->spec.multinode ? children.group_pods : children.pods;
  const auto own_pods = pods.by_index(kByComponent, rendered.workload.text());
  outcome->trouble = pod_trouble(own_pods);
  if (!agent_trouble(own_pods).empty() && leaves_agent_to_default(component->spec))
    outcome->trouble += "; to do without an agent, " + opt_out_text(component->spec);
  outcome->serving_suffix = serving_suffix(place_of(*component).worker_suffix, own_pods);
  outcome->progress = weights_progress(own_pods);
  if (outcome->deployment) outcome->trouble += stuck_update_remedy(*outcome->deployment, own_pods);
  if (tally->error || !outcome->current) co_return Result<>{};
  co_return co_await remove_unwanted(component, std::move(rendered.objects));
}

// Its type or its ports may have changed so that it has no Service any more. A workload of the
// other kind does not wait until its successor is ready, because that may need its GPUs. The same
// holds for the LeaderWorkerSets that older operators of Dynamo made for each further replica.
Async<> ComponentController::remove_unwanted(ComponentPtr component, std::vector<Wanted> wanted) {
  const Children& children = services_.caches.children;
  const kube::ObjectKey own = component->metadata.key();
  std::vector<std::pair<kube::ResourceType, kube::ObjectKey>> places = {
      {kServices, {own.ns, service_name(own.name)}}, {kIngresses, own}, {kDeployments, own}};
  for (const ChildPtr& set : children.sets_of(component->metadata))
    places.emplace_back(kLeaderWorkerSets, set->metadata.key());
  for (const Wanted& object : wanted) std::erase(places, std::pair(object.type, object.key()));
  for (const auto& [type, key] : places) {
    if (const ChildPtr live = children.find_owned(type, key, component->metadata))
      CO_CHECK(co_await services_.applier.remove(type, live->metadata));
  }
  co_return Result<>{};
}

Async<runtime::Requeue> ComponentController::report(ComponentPtr component,
                                                    ComponentOutcome outcome) {
  kinds::ComponentDeploymentStatus status =
      report_component(*component, outcome, services_.clock.wall());
  const auto* before = kube::find_condition(component->status.conditions, kAvailableCondition);
  const auto* now = kube::find_condition(status.conditions, kAvailableCondition);
  const bool trouble_is_new =
      !outcome.trouble.empty() && (before == nullptr || !before->message.contains(outcome.trouble));
  // Its graph waits for the word that a new spec serves.
  const bool serves_new = now->status == kube::ConditionStatus::kTrue &&
                          status.observed_generation != component->status.observed_generation;
  const bool is_news = turns(component->status.conditions, status.conditions) || serves_new ||
                       trouble_is_new || !outcome.error.empty();
  const Urgency urgency = is_news ? Urgency::kNow : Urgency::kSoon;
  CO_TRY(const StatusStep step, co_await statuses_.write(component, std::move(status), urgency));
  if (!step.written) co_return runtime::Requeue{step.later};
  if (trouble_is_new)
    record(*component, runtime::EventType::kWarning, "PodFailing", outcome.trouble);
  if (!outcome.error.empty())
    record(*component, runtime::EventType::kWarning, "ReconcileError", outcome.error);
  if (!outcome.foreign.empty())
    record(*component, runtime::EventType::kWarning, "OwnershipConflict", outcome.foreign);
  co_return runtime::Requeue{};
}

void ComponentController::tell_outdated(const DynamoComponentDeployment& component,
                                        std::string text) {
  const std::string source = source_of(component).source;
  std::string& told = told_outdated_[component.metadata.key()];
  if (std::exchange(told, source) == source) return;
  record(component, runtime::EventType::kNormal, "RenderingOutdated", std::move(text));
}

// People look at the graph first.
void ComponentController::record(const DynamoComponentDeployment& component,
                                 runtime::EventType type, std::string reason, std::string note) {
  kube::ObjectReference regarding =
      kube::reference_to(DynamoComponentDeployment::kType, component.metadata);
  if (const kube::OwnerReference* graph = graph_of(component)) {
    regarding.api_version = graph->api_version;
    regarding.kind = graph->kind;
    regarding.name = graph->name;
    regarding.uid = graph->uid;
    note.insert(0, component.metadata.name + ": ");
  }
  services_.events.record(std::move(regarding), type, std::move(reason), std::move(note));
}

}  // namespace dynamod::controllers::graph
