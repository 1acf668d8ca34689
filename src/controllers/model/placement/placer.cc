#include "controllers/model/placement/placer.h"

#include <algorithm>
#include <utility>

#include "controllers/model/idle/idle_bases.h"
#include "controllers/model/placement/newcomers.h"
#include "controllers/model/placement/substitutes.h"
#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/state/witness.h"
#include "kinds/model/assessment.h"
#include "kinds/model/serving.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

namespace {

// Freed slots are offered in batches, because each offer examines every model with kept copies.
constexpr Duration kSlotOfferPause = std::chrono::seconds(1);

// Returns how many spare copies to assign. An update takes a copy out of service on workers that
// cannot hold two versions, so one spare serves meanwhile.
std::size_t spares_for(const ModelWorld& world) {
  const PlacementView& view = *world.placement;
  if (view.replaces_in_place || !world.applied) return 0;
  const Versions versions = read_versions(world);
  if (versions.is_unresolved()) return 0;
  const Applied& applied = *world.applied;
  // `from` also stays while a load of an earlier process may be running, which needs no spare.
  const bool has_old_copy =
      versions.is_update || world.status().outdated_endpoints > 0 || world.is_edited();
  const bool is_updating = applied.source != versions.wanted.source ||
                           (applied.from && !applied.from->empty() && has_old_copy) ||
                           changes_content(world, versions);
  return is_updating ? 1 : 0;
}

}  // namespace

Placer::Placer(Services services, Enqueue enqueue)
    : services_(services),
      enqueue_(std::move(enqueue)),
      resolver_(services.context(), services.workers,
                [this](const kube::ObjectKey& model) { enqueue_(model, Priority::kNormal); }),
      retention_({services.context(), services.caches, services.workers, services.events,
                  [this](const std::string& fleet, const Text& pod_uid) {
                    return second_copies_.stop_delay(fleet, pod_uid);
                  },
                  services.local_cache, services.cluster},
                 [this](const kube::ObjectKey& model) {
                   if (services_.caches.models.find(model)) enqueue_(model, Priority::kNormal);
                 }),
      second_copies_(
          services.context(), services.workers,
          {.on_model =
               [this](const kube::ObjectKey& model) { enqueue_(model, Priority::kBackground); },
           .on_stops = [this](const std::string& fleet) { retention_.stops_changed(fleet); }}),
      frontend_lists_(services.context(), services.caches, services.workers,
                      [this](const kube::ObjectKey& model) { enqueue_(model, Priority::kNormal); }),
      tasks_(services.executor) {}

void Placer::model_changed(const ModelPtr& before, const ModelPtr& now) {
  const bool is_same = before && now && before->metadata.uid == now->metadata.uid &&
                       before->spec.base_model_name == now->spec.base_model_name;
  const bool was_placed = before && is_placed(*before);
  const bool stays_placed = is_same && was_placed && is_placed(*now);
  if (was_placed && !stays_placed) find_or_add(*before).ledger.set(before->metadata.key(), {});
  track_newcomer(before, now, is_same);
  if (before && !is_same) {
    resolver_.forget(before->metadata.key());
    follower_.forget(before->metadata.key());
    second_copies_.forget(find_or_add(*before).id, before->metadata.key());
  }
  if (now && !is_same && now->spec.model_type == kinds::ModelType::kLora)
    second_copies_.expect(find_or_add(*now).id, *now);
  if (now && is_placed(*now) && !stays_placed) {
    find_or_add(*now).ledger.set(now->metadata.key(), stored_entry(*now));
    if (services_.caches.watch_frontends()) tasks_.spawn("await frontends", await_frontends());
  }
  if (before && before->spec.model_type == kinds::ModelType::kLora &&
      (!now || before->metadata.uid != now->metadata.uid))
    retention_.model_removed(find_or_add(*before).id, *before);
  if (now && now->spec.model_type == kinds::ModelType::kLora)
    retention_.model_changed(find_or_add(*now).id, *now);
  if (is_same && before->spec.policy() == now->spec.policy()) return;
  // The number of models of each policy decides how many slots are left for kept copies.
  for (PlacedBase* base : bases_with_prefix(base_key(now ? *now : *before) + "/"))
    schedule(*base, kSlotOfferPause);
}

// The stored object shows an admission only later, so a model enters the set only when it begins
// to be an All model of this base model.
void Placer::track_newcomer(const ModelPtr& before, const ModelPtr& now, bool is_same) {
  const bool stays = is_same && before->spec.policy() == now->spec.policy() &&
                     before->spec.model_type == now->spec.model_type;
  if (before && !is_placed(*before) && before->spec.model_type == kinds::ModelType::kLora) {
    std::set<kube::ObjectKey>& newcomers = find_or_add(*before).newcomers;
    const auto found = newcomers.find(before->metadata.key());
    if (found != newcomers.end() && !(stays && is_newcomer(*now))) newcomers.erase(found);
  }
  if (now && !stays && is_newcomer(*now)) find_or_add(*now).newcomers.insert(now->metadata.key());
}

// Returns why the All model gets no copies, if that is so. An admission counts at once, so a burst
// of models cannot share the last slots.
std::optional<Obstacle> Placer::admit(PlacedBase& base, const ModelWorld& world,
                                      const std::vector<std::string>& names) {
  const kube::ObjectKey key = world.model->metadata.key();
  if (!base.newcomers.contains(key)) return std::nullopt;
  const Occupancy occupancy = occupancy_of(base);
  if (occupancy.demand.has_on_demand && holders(base, names).empty()) {
    // A model that loads nothing takes no slot from one that would.
    if (mode_of(world) != Mode::kActive) return std::nullopt;
    const Admission admission = judge_newcomer(occupancy);
    if (admission == Admission::kUndecided) return std::nullopt;
    if (admission == Admission::kRefused) return newcomer_refusal(*world.model);
  }
  base.newcomers.erase(key);
  schedule(base, kSlotOfferPause);
  return std::nullopt;
}

PlacementView Placer::view_of(const PlacedBase& base, const ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  const FleetSummary& summary = base.summary;
  const bool on_demand = is_on_demand(model);
  PlacementView view{
      .copies = static_cast<std::size_t>(std::max(model.spec.placement->kept_copies(), 0)),
      .routing = on_demand ? summary.on_demand_routing : summary.replicas_routing,
      .obstacle = on_demand ? summary.on_demand_obstacle : summary.replicas_obstacle,
      .is_provisional = summary.is_provisional,
      .replaces_in_place = summary.holds_versions,
      .is_everywhere = base.has_old_dynamo && !kinds::wants_no_copies(model.spec),
      .replaces_workers = base.fleet.is_updating()};
  // Without a revision, only a kept copy can bring the accepted version back if the update fails.
  if (on_demand && kinds::accepts_other_source(model, model.status) &&
      model.status.accepted->revision.empty() &&
      model.status.ready_endpoints + model.status.outdated_endpoints == 0)
    view.copies = std::max<std::size_t>(view.copies, 1);
  if (view.is_everywhere) view.copies = 1;
  for (const auto& [group, endpoints] : base.fleet.groups()) {
    view.groups.push_back(group);
    if (is_published(model) && endpoints < view.copies) view.small_groups.emplace(group, endpoints);
  }
  if (model.metadata.deleting())
    view.unrevoked = retention_.unconfirmed(base.id, model.metadata.uid);
  return view;
}

void Placer::observe_resolution(ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  SourceView& source = world.source;
  if (model.spec.canary && !world.canary.rejection)
    world.canary.resolution = resolver_.find(model, Track::kCanary, world.canary.version);
  if (model.metadata.deleting() || !world.problems.empty() || is_halted(world) ||
      world.conflict_owner)
    return follower_.forget(model.metadata.key());
  const PlacedBase& base = base_of(model);
  source.has_resolver = resolver_.has_agent(base.id);
  source.lacks_agents = !source.has_resolver && base.summary.has_answer &&
                        std::ranges::none_of(base.fleet.workers(), [](const WorkerView& one) {
                          return one.traits.has_agent || one.has_agent_container;
                        });
  source.resolution = resolver_.find(model, Track::kWanted, source.version);
  source.read = resolver_.find(model, Track::kRead, source.version);
  source.lookup = resolver_.find(model, Track::kAccepted, source.version);
  if (source.interval) {
    source.look = follower_.observe(base.id, world);
  } else {
    follower_.forget(model.metadata.key());
  }
}

void Placer::observe_frontends(ModelWorld& world) {
  const FleetSummary& summary = base_of(*world.model).summary;
  if (!summary.has_dynamo || std::ranges::none_of(*world.workers, [](const WorkerView& one) {
        return one.traits.holds_versions;
      }))
    return;
  if (services_.caches.watch_frontends()) tasks_.spawn("await frontends", await_frontends());
  world.frontends.reset();
  if (knows_frontends_) world.frontends = frontend_lists_.find(world.model->metadata.ns);
}

void Placer::resolve(const kinds::DynamoModel& model, const ModelPlan& plan) {
  for (const std::string& pod : plan.listing.frontends)
    frontend_lists_.ask(model.metadata.key(), pod);
  // Forgetting a track also takes its call out of the queue.
  resolver_.forget(model.metadata.key(), plan.agenda.resolutions);
  if (const auto& failure = plan.agenda.canary_refusal)
    resolver_.refuse(model.metadata.key(), Track::kCanary, *failure);
  if (plan.agenda.wants_look) follower_.look_soon(model.metadata.key());
  for (const ResolveCall& call : plan.agenda.resolves)
    resolver_.submit(base_of(model).id, model, call);
}

// The workers that list one of the names.
std::set<std::size_t> Placer::holders(const PlacedBase& base,
                                      const std::vector<std::string>& names) const {
  std::set<std::size_t> found;
  const std::vector<WorkerView>& workers = base.fleet.workers();
  for (const std::string& name : names) {
    if (!services_.pool.listed_names().with_id_of(name).contains(name)) continue;
    for (std::size_t i = 0; i < workers.size(); ++i) {
      if (services_.pool.holds(workers[i].pod_uid, name)) found.insert(i);
    }
  }
  return found;
}

std::vector<EndpointView> Placer::assign(ModelWorld& world, const std::vector<std::string>& names) {
  const kinds::DynamoModel& model = *world.model;
  PlacedBase& base = base_of(model);
  const std::vector<WorkerView>& workers = base.fleet.workers();
  std::vector<EndpointView> endpoints;
  const auto add = [&](const WorkerView& worker, bool should_hold) {
    endpoints.emplace_back().worker = {base.fleet.shared(), &worker};
    endpoints.back().should_hold = should_hold;
  };
  if (!is_placed(model)) {
    const bool is_parked = mode_of(world) == Mode::kParked;
    if (!is_parked) world.refusal = admit(base, world, names);
    endpoints.reserve(workers.size());
    for (const WorkerView& worker : workers)
      add(worker, worker.is_in_service && !world.refusal && !is_parked);
    return endpoints;
  }
  world.placement = view_of(base, world);

  std::set<std::size_t> own = holders(base, names);
  std::map<std::size_t, bool> assigned;  // The key is the worker's index.
  for (const std::size_t index : own) assigned.emplace(index, false);
  // Copies stay where they are while the spec or the workers are unreliable, or no load may start.
  const bool is_frozen = (world.discovery_failure || !world.problems.empty() || is_halted(world)) &&
                         mode_of(world) != Mode::kParked;
  std::vector<AdapterView> published_copies;
  std::set<Text> unable_to_store;
  for (const KeptCopy& copy : base.ledger.find(model.metadata.key()).copies) {
    const auto index = base.fleet.index_of(copy.pod_uid);
    if (!index) continue;
    assigned[*index] = copy.is_assigned && is_frozen;
    if (copy.takes_slot) own.insert(*index);
    if (!copy.is_assigned) continue;
    EndpointView view;
    view.worker = {base.fleet.shared(), &workers[*index]};
    services_.pool.show(view, {world.name()});
    if (is_published(model)) {
      published_copies.push_back(view.adapter(world.name()));
    } else if (cannot_store(view.adapter(world.name())) ||
               (base.fleet.is_updating() && is_refused(view.adapter(world.name())))) {
      unable_to_store.insert(copy.pod_uid);
    }
  }
  if (model.metadata.deleting()) {
    const bool is_unsent = world.applied && world.applied->unsent;
    if (!is_unsent && admits_load_anywhere(model.status)) {
      for (std::size_t i = 0; i < workers.size(); ++i) assigned.emplace(i, false);
    }
  } else if (mode_of(world) == Mode::kActive) {
    const Substitutes substitutes =
        plan_substitutes(published_copies, world.source.version.source, services_.clock.now());
    world.placement->wants_substitutes = substitutes.count > 0 || !unable_to_store.empty();
    world.placement->recheck_at = substitutes.recheck_at;
    const CopiesWanted wanted{.model_key = placement::rendezvous_key(model.spec.model_name),
                              .copies = world.placement->copies,
                              .spares = spares_for(world) + substitutes.count,
                              .own = {own.begin(), own.end()},
                              .needs_agent = world.source.version.needs_agent,
                              .avoided = failing_engines(world),
                              .unable_to_store = std::move(unable_to_store),
                              .accepts_fewer = !world.placement->small_groups.empty()};
    Assignment assignment = assign_copies(occupancy_of(base), wanted);
    for (const std::size_t index : assignment.workers) assigned[index] = true;
    for (const std::size_t index : assignment.full) base.passed_over.insert(workers[index].pod_uid);
    world.placement->shortage = std::move(assignment.shortage);
  }
  for (const auto& [index, is_assigned] : assigned) add(workers[index], is_assigned);
  return endpoints;
}

void Placer::record(const ModelWorld& world) {
  if (!world.placement || world.discovery_failure) return;
  const kinds::DynamoModel& model = *world.model;
  PlacedBase& base = find_or_add(model);
  std::set<Text> had_slot;
  for (const KeptCopy& copy : base.ledger.find(model.metadata.key()).copies) {
    if (copy.takes_slot) had_slot.insert(copy.pod_uid);
  }
  LedgerEntry entry{.model_key = placement::rendezvous_key(model.spec.model_name),
                    .wanted = mode_of(world) == Mode::kActive ? world.placement->copies : 0,
                    .is_short = world.placement->shortage || world.placement->wants_substitutes ||
                                !world.placement->small_groups.empty(),
                    .needs_agent = world.source.version.needs_agent};
  for (const EndpointView& endpoint : world.endpoints) {
    if (!endpoint.is_endpoint) continue;
    const WorkerView& worker = *endpoint.worker;
    entry.copies.push_back({.pod_uid = worker.pod_uid,
                            .is_assigned = endpoint.should_hold,
                            .takes_slot = worker.answers() || had_slot.contains(worker.pod_uid)});
  }
  if (base.ledger.set(model.metadata.key(), std::move(entry))) schedule(base, kSlotOfferPause);
}

bool Placer::is_assigned(const kinds::DynamoModel& model, const Text& pod_uid) {
  const auto& copies = find_or_add(model).ledger.find(model.metadata.key()).copies;
  const auto copy = std::ranges::find(copies, pod_uid, &KeptCopy::pod_uid);
  return copy != copies.end() && copy->is_assigned;
}

std::vector<kube::ObjectKey> Placer::models_for(const kube::Pod& pod) {
  std::vector<kube::ObjectKey> models;
  const Text pod_uid = pod.metadata.uid;
  for (PlacedBase* base : bases_with_prefix(base_key(pod.metadata) + "/")) {
    if (base->is_stale) refresh(*base);
    const auto index = base->fleet.index_of(pod_uid);
    if (!index) continue;
    const bool has_room = occupancy_of(*base).has_room(base->fleet.workers()[*index]);
    for (const auto& [model, entry] : base->ledger.entries()) {
      const auto copy = std::ranges::find(entry.copies, pod_uid, &KeptCopy::pod_uid);
      const bool is_here = copy != entry.copies.end() && copy->is_assigned;
      if (is_here || (has_room && would_move(occupancy_of(*base), entry, std::span(&*index, 1))))
        models.push_back(model);
    }
  }
  return models;
}

kinds::ModelNeeds Placer::needs_of(const std::string& name_space, const std::string& base) {
  const kinds::DynamoModel sample{.metadata = {.ns = name_space},
                                  .spec = {.base_model_name = base}};
  const std::vector<ModelPtr> models = dependent_models(services_.caches, base_key(sample));
  if (models.empty()) return {};
  PlacedBase& placed = base_of(sample);
  const auto ready = std::ranges::count_if(placed.fleet.workers(), &WorkerView::gets_requests);
  return placed.needs.update(
      {.models = models,
       .state = placed.idle,
       .ready_workers = static_cast<std::size_t>(ready),
       .loads_on_demand = placed.summary.has_answer && !placed.summary.on_demand_obstacle},
      services_.clock.now());
}

Task<> Placer::stop() {
  stopped_ = true;
  if (timer_) services_.clock.cancel(std::exchange(timer_, std::nullopt)->second);
  co_await tasks_.stop();
  co_await resolver_.stop();
  co_await follower_.stop();
  co_await second_copies_.stop();
  co_await retention_.stop();
  co_await frontend_lists_.stop();
}

}  // namespace dynamod::controllers::model
