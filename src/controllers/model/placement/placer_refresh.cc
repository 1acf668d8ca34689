// The part of Placer that follows the workers: it rebuilds a fleet after a change, compares it with
// the one before, and enqueues the models that are concerned.
#include <algorithm>
#include <ranges>
#include <utility>

#include "controllers/model/idle/idle_bases.h"
#include "controllers/model/placement/newcomers.h"
#include "controllers/model/placement/placer.h"
#include "kinds/model/serving.h"
#include "kinds/worker/dynamo_pod.h"

namespace dynamod::controllers::model {

namespace {

using kinds::PlacementPolicy;

// A base model without models is kept until its deletions expire, which causes no event.
constexpr Duration kUnusedBaseRecheck = std::chrono::minutes(10);

// A gateway pins each request to a prefill worker that holds its adapter.
bool prefills_every_adapter(const Caches& caches, const WorkerView& worker) {
  const PodPtr pod = caches.pods.find({worker.name_space.str(), worker.pod_name.str()});
  if (worker.graph.empty() || pod->metadata.annotation(kinds::kGatewayAnnotation) == "true")
    return false;
  return std::ranges::any_of(
      caches.frontends.by_index(kByNamespace, pod->metadata.ns), [&](const PodPtr& frontend) {
        return frontend->metadata.label(kinds::kGraphDeploymentLabel) == worker.graph &&
               kinds::prefills_anywhere(frontend->spec, pod->spec);
      });
}

bool concerns_all_models(const Fleet& before, const Fleet& after) {
  // A generation serves or stops as a whole, which concerns the copies on its other workers too.
  const bool generations_changed =
      (before.has_generations() || after.has_generations()) && before.workers() != after.workers();
  // The copies that stayed for the length of an update can go when it ends.
  return generations_changed || (before.is_updating() && !after.is_updating());
}

}  // namespace

PlacedBase& Placer::find_or_add(const kinds::DynamoModel& model) {
  const std::string key = base_key(model);
  const std::string id = key + "/" + model.spec.base_model_name;
  if (const auto found = bases_.find(id); found != bases_.end()) return found->second;
  PlacedBase base{
      .id = id, .key = key, .name_space = model.metadata.ns, .name = model.spec.base_model_name};
  PlacedBase& added = bases_.emplace(id, std::move(base)).first->second;
  schedule(added, Duration::zero());
  return added;
}

PlacedBase& Placer::base_of(const kinds::DynamoModel& model) {
  PlacedBase& base = find_or_add(model);
  if (base.is_stale) refresh(base);
  return base;
}

std::vector<PlacedBase*> Placer::bases_with_prefix(const std::string& prefix) {
  std::vector<PlacedBase*> found;
  for (auto base = bases_.lower_bound(prefix);
       base != bases_.end() && base->first.starts_with(prefix); ++base)
    found.push_back(&base->second);
  return found;
}

Occupancy Placer::occupancy_of(const PlacedBase& base) const {
  const auto count = [&](PlacementPolicy policy) {
    return services_.caches.models.count(kByPolicy, policy_key(base.key, policy));
  };
  SlotDemand demand{.all_models = count(PlacementPolicy::kAll),
                    .has_on_demand = count(PlacementPolicy::kOnDemand) > 0};
  // Without OnDemand models, every newcomer is about to be admitted.
  if (demand.has_on_demand) demand.all_models -= std::min(demand.all_models, base.newcomers.size());
  return {base.fleet, base.ledger, demand};
}

bool Placer::has_placed_models(const PlacedBase& base) const {
  const auto& models = services_.caches.models;
  return models.count(kByPolicy, policy_key(base.key, PlacementPolicy::kReplicas)) > 0 ||
         models.count(kByPolicy, policy_key(base.key, PlacementPolicy::kOnDemand)) > 0;
}

void Placer::workers_changed(const std::string& base) {
  for (PlacedBase* placed : bases_with_prefix(base + "/")) {
    placed->is_stale = true;
    schedule(*placed, Duration::zero());
  }
}

// The cache of one machine gets every deletion from the operator itself.
void Placer::pod_appeared(const kube::Pod& pod) {
  const std::string base(pod.metadata.annotation(kinds::kBaseModelAnnotation));
  if (base.empty() || services_.local_cache) return;
  find_or_add({.metadata = {.ns = pod.metadata.ns}, .spec = {.base_model_name = base}});
}

// If pods may not be listed, the workers' own watch reports that.
Async<> Placer::await_frontends() {
  co_await services_.caches.frontends.wait_answered();
  knows_frontends_ = true;
  for (auto& [id, base] : bases_) {
    base.is_stale = true;
    schedule(base, Duration::zero());
  }
  co_return Result<>{};
}

void Placer::schedule(PlacedBase& base, Duration delay) {
  scheduled_.insert(base.id);
  const SteadyTime when = services_.clock.now() + delay;
  if (stopped_ || (timer_ && timer_->first <= when)) return;
  if (timer_) services_.clock.cancel(timer_->second);
  timer_.emplace(when, services_.clock.at(when, [this] { refresh_scheduled(); }));
}

void Placer::refresh_scheduled() {
  if (timer_) services_.clock.cancel(std::exchange(timer_, std::nullopt)->second);
  for (const std::string& id : std::exchange(scheduled_, {})) {
    PlacedBase& base = bases_.at(id);
    refresh(base);
    if (services_.caches.models.count(kByBase, base.key) > 0 ||
        std::ranges::any_of(base.fleet.workers(), &WorkerView::has_agent_container))
      continue;
    if (resolver_.is_busy(id) || !retention_.forget_if_idle(id)) {
      schedule(base, kUnusedBaseRecheck);
      continue;
    }
    resolver_.forget_fleet(id);
    follower_.forget_fleet(id);
    second_copies_.forget_fleet(id);
    bases_.erase(id);
  }
}

void Placer::refresh(PlacedBase& base) {
  const std::size_t services = base.services;
  const kinds::IdleState idle = base.idle;
  std::vector<std::size_t> offered;
  if (std::exchange(base.is_stale, false)) offered = rebuild(base);
  const Occupancy occupancy = occupancy_of(base);
  std::erase_if(base.passed_over, [&](const Text& pod_uid) {
    const auto index = base.fleet.index_of(pod_uid);
    if (!index) return true;
    const WorkerView& worker = base.fleet.workers()[*index];
    if (!worker.is_usable() || !occupancy.has_room(worker)) return false;
    if (std::ranges::find(offered, *index) == offered.end()) offered.push_back(*index);
    return true;
  });
  if (!offered.empty()) {
    // The copies that are postponed now need another offer.
    if (occupancy.rations_slots()) {
      for (const std::size_t i : offered) base.passed_over.insert(base.fleet.workers()[i].pod_uid);
    }
    for (const auto& [model, entry] : base.ledger.entries()) {
      if (would_move(occupancy, entry, offered)) enqueue_(model, Priority::kNormal);
    }
  }
  if (!base.newcomers.empty() && judge_newcomer(occupancy) == Admission::kGranted) {
    for (const kube::ObjectKey& model : base.newcomers) enqueue_(model, Priority::kNormal);
  }
  std::optional<std::vector<PodPtr>> frontends;
  if (knows_frontends_)
    frontends = services_.caches.frontends.by_index(kByNamespace, base.name_space);
  FleetSummary summary = summarize_fleet(occupancy, frontends);
  if (summary == base.summary && services == base.services && idle == base.idle) return;
  base.summary = std::move(summary);
  for (const PlacementPolicy policy : {PlacementPolicy::kReplicas, PlacementPolicy::kOnDemand})
    enqueue_indexed(policy_key(base.key, policy), Priority::kBackground);
}

// Returns the workers that have become usable, or can take copies that they could not before.
std::vector<std::size_t> Placer::rebuild(PlacedBase& base) {
  const Caches& caches = services_.caches;
  Members members = join_members(base.name, caches.pods.by_index(kByBase, base.key),
                                 caches.slices.by_index(kByBase, base.key), services_.worker_port);
  base.has_old_dynamo = members.has_old_dynamo;
  for (const PodPtr& pod : caches.frontends.by_index(kByNamespace, base.name_space)) {
    const std::string_view graph = pod->metadata.label(kinds::kGraphDeploymentLabel);
    base.has_old_dynamo |= std::ranges::count(members.all, graph, &WorkerView::graph) > 0 &&
                           !graph.empty() && kinds::predates_holder_routing(pod->spec);
  }
  const kinds::IdleState was = std::exchange(base.idle, idle_state_of_base(caches, base.key));
  // Idle workers leave service at once, so that the steps of their stop cause no status writes.
  if (base.idle == kinds::IdleState::kIdle) members.services = 0;
  for (WorkerView& worker : members.all) {
    if (base.idle == kinds::IdleState::kIdle) worker.is_in_service = false;
    worker.needs_every_copy = worker.is_prefill && prefills_every_adapter(caches, worker);
    // The workers of one machine share their cache, and a new one may need an old one's memory.
    if (services_.local_cache) worker.arrival = Arrival::kNotExpected;
    if (base.has_old_dynamo) worker.group = worker.key;
    static_cast<WorkerContact&>(worker) = services_.pool.contact_of(worker.pod_uid);
    if (worker.traits.host_slots != 0) worker.host_slots = worker.traits.host_slots;
  }
  const Fleet before = std::exchange(base.fleet, Fleet(std::move(members.all)));
  if (before.workers() != base.fleet.workers() || base.services != members.services ||
      was != base.idle) {
    // All models, and models that are no lora, list every worker.
    for (const std::string& policy : {base.key, policy_key(base.key, PlacementPolicy::kAll)})
      enqueue_indexed(policy, Priority::kNormal);
  }
  base.services = members.services;
  base.has_one_batch_slot = members.has_one_batch_slot;
  report_warnings(base, std::move(members.warnings));
  resolver_.set_workers(base.id, base.fleet.workers());
  follower_.set_workers(base.id, base.fleet.workers());
  second_copies_.set_workers(base.id, base.fleet.shared());
  retention_.set_workers(base.id, base.fleet.workers());

  const auto enqueue_models_on = [&](const Text& pod_uid) {
    for (const kube::ObjectKey& model : base.ledger.models_on(pod_uid))
      enqueue_(model, Priority::kNormal);
  };
  for (const WorkerView& worker : before.workers()) {
    if (base.fleet.index_of(worker.pod_uid)) continue;
    enqueue_models_on(worker.pod_uid);
    enqueue_with_spares(worker.pod_uid);
  }
  std::vector<std::size_t> opened;
  for (std::size_t i = 0; i < base.fleet.workers().size(); ++i) {
    const WorkerView& worker = base.fleet.workers()[i];
    const auto index = before.index_of(worker.pod_uid);
    const WorkerView* old = index ? &before.workers()[*index] : nullptr;
    if (old != nullptr && *old == worker) continue;
    enqueue_models_on(worker.pod_uid);
    const bool was_usable = old != nullptr && old->is_usable() && old->group == worker.group &&
                            old->needs_every_copy == worker.needs_every_copy &&
                            (!old->is_next_to_stop || worker.is_next_to_stop);
    if (worker.is_usable() && !was_usable) opened.push_back(i);
    enqueue_listed(base, worker);
    enqueue_with_spares(worker.pod_uid);
  }
  const bool concerns_all = concerns_all_models(before, base.fleet);
  if (before.groups() == base.fleet.groups() && !concerns_all) return opened;
  // A new role needs copies of every model, and a short model reports the number of workers.
  const bool has_other_roles =
      !std::ranges::equal(std::views::keys(before.groups()), std::views::keys(base.fleet.groups()));
  for (const auto& [model, entry] : base.ledger.entries()) {
    if (entry.is_short || has_other_roles || concerns_all) enqueue_(model, Priority::kBackground);
  }
  return opened;
}

void Placer::report_warnings(PlacedBase& base, std::vector<MemberWarning> warnings) {
  const std::vector<MemberWarning> before = std::exchange(base.warnings, std::move(warnings));
  for (const MemberWarning& warning : base.warnings) {
    if (std::ranges::binary_search(before, warning)) continue;
    services_.log.warning("Ignoring an endpoint of a pod",
                          {{"pod", warning.pod_name}, {"error", warning.message}});
    const PodPtr pod = services_.caches.pods.find({base.name_space, warning.pod_name});
    services_.events.record(kube::reference_to(kube::Pod::kType, pod->metadata),
                            runtime::EventType::kWarning, "EndpointIgnored", warning.message);
  }
}

// A worker that was away may come back with copies that the ledger does not have.
void Placer::enqueue_listed(const PlacedBase& base, const WorkerView& worker) {
  const WorkerQueue* queue = services_.pool.find(worker.pod_uid);
  if (queue == nullptr || !has_placed_models(base)) return;
  for (const Text& name : queue->listed_names()) {
    for (const ModelPtr& model :
         services_.caches.models.by_index(kBySlug, slug_key(base.key, name.str()))) {
      if (is_placed(*model)) enqueue_(model->metadata.key(), Priority::kNormal);
    }
  }
}

// A spare answers only while its worker is usable, and the ledger does not know spares.
void Placer::enqueue_with_spares(const Text& pod_uid) {
  for (const std::string& uid : services_.pool.demand_on(pod_uid)) {
    for (const ModelPtr& model : services_.caches.models.by_index(kByUid, uid)) {
      if (!kinds::is_served_on_demand(model->spec, model->status.accepted))
        enqueue_(model->metadata.key(), Priority::kNormal);
    }
  }
}

void Placer::enqueue_indexed(const std::string& policy, Priority priority) {
  for (const ModelPtr& model : services_.caches.models.by_index(kByPolicy, policy))
    enqueue_(model->metadata.key(), priority);
}

}  // namespace dynamod::controllers::model
