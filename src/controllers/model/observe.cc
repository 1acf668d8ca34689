// Looking at one model.
#include "controllers/model/observe.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/timestamp.h"
#include "controllers/model/state/ownership.h"
#include "controllers/model/state/witness.h"
#include "controllers/model/state/describe.h"
#include "controllers/model/planning/check.h"
#include "controllers/model/planning/unload_plan.h"
#include "kinds/model/dynamo_model_validation.h"
#include "protocol/lora/base_model.h"
#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/lora_id.h"
#include "kinds/model/assessment.h"

namespace dynamod::controllers::model {

namespace {

using kinds::DynamoModel;

std::string id_text(std::string_view name) {
  return std::to_string(lora::lora_id(name));
}

// `key_of` maps a name to what is contested: its discovery slug or its lora_id.
Claim claim_of(const DynamoModel& model, std::string (*key_of)(std::string_view)) {
  Claim claim;
  claim.object = model.metadata.name;
  claim.created = model.metadata.creation_timestamp.value_or(WallTime{});
  claim.slug = key_of(model.spec.model_name);
  claim.deleting = model.metadata.deleting();
  if (const auto applied = applied_of(model)) {
    for (const std::string& name : applied->names) claim.held.push_back(key_of(name));
  } else if (claim.deleting && model.metadata.has_finalizer(kinds::kFinalizer)) {
    // Taken over from an operator that left no annotation: it may have loaded the one name of the
    // spec.
    claim.held.push_back(claim.slug);
  }
  return claim;
}

// The names this object may have on workers: those of its annotation, the wanted one first.
std::vector<std::string> names_of(const ModelWorld& world) {
  std::vector<std::string> names = {world.model->spec.model_name};
  if (!world.applied) return names;
  for (const std::string& name : world.applied->names) {
    if (name != names.front()) names.push_back(name);
  }
  return names;
}

template <class Informer>
std::optional<DiscoveryFailure> failure_of(const Informer& informer, std::string_view what,
                                           const Clock& clock, Duration limit) {
  const runtime::Contact& contact = informer.contact();
  const std::string error = contact.last_error ? contact.last_error->message : "no answer";
  if (contact.state == runtime::Contact::State::kRefused) {
    return DiscoveryFailure{fmt::format(
        "cannot watch {}: {}; grant the operator get, list and watch on {}", what, error, what)};
  }
  if (!contact.synced) return DiscoveryFailure{fmt::format("{} were never seen: {}", what, error)};
  if (clock.now() - *contact.last_contact <= limit) return std::nullopt;
  const WallTime seen = clock.wall() - (clock.now() - *contact.last_contact);
  return DiscoveryFailure{
      fmt::format("{} were last seen at {}: {}", what, format_time(seen), error)};
}

}  // namespace

std::optional<DiscoveryFailure> Observer::pods_failure() const {
  return failure_of(caches_.pods, "pods", clock_, options_.contact_limit);
}

std::optional<DiscoveryFailure> Observer::discovery_failure() const {
  if (auto failure = pods_failure()) return failure;
  return failure_of(caches_.slices, "endpointslices", clock_, options_.contact_limit);
}

const Members& Observer::members(const std::string& name_space, const std::string& base_model) {
  const std::string base = base_key(name_space, lora::base_model_hash(base_model));
  auto& known = members_[base];
  const auto place = known.find(base_model);
  if (place != known.end()) return place->second;
  return known
      .emplace(base_model,
               join_members(base_model, caches_.pods.by_index(kByBase, base),
                            caches_.slices.by_index(kByBase, base), options_.worker_port))
      .first->second;
}

std::shared_ptr<const ServedModels> Observer::served_in(const std::string& name_space) {
  std::shared_ptr<const ServedModels>& known = served_[name_space];
  if (known) return known;
  ServedModels served;
  for (const auto& user : caches_.users.by_index(kByNamespace, name_space)) {
    if (!user->spec.model_ref.name.empty())
      served.base_models.insert(user->spec.model_ref.name);
    else if (kinds::is_worker_type(user->spec.type))
      served.without_ref.insert(user->metadata.name);
  }
  for (const PodPtr& pod : caches_.pods.by_index(kByNamespace, name_space)) {
    const std::string_view base = pod->metadata.annotation(kinds::kBaseModelAnnotation);
    if (!base.empty()) served.base_models.emplace(base);
  }
  known = std::make_shared<const ServedModels>(std::move(served));
  return known;
}

void Observer::observe_owners(ModelWorld& world) const {
  const std::string base = base_key(*world.model);
  for (const std::string& name : names_of(world)) {
    std::vector<Claim> claims;
    for (const auto& rival : caches_.models.by_index(kBySlug, slug_key(base, name))) {
      const bool is_self = rival->metadata.name == world.model->metadata.name;
      claims.push_back(claim_of(is_self ? *world.model : *rival, lora::discovery_slug));
    }
    const auto owner = owner_of(lora::discovery_slug(name), claims);
    const bool owned = !owner || claims[*owner].object == world.model->metadata.name;
    if (!owned && name == world.model->spec.model_name)
      world.conflict_owner = claims[*owner].object;
    const bool held = world.applied ? world.applied->holds(name) : world.model->metadata.deleting();
    if (owned && held) world.owned_names.push_back(name);
  }
}

// Only Dynamo's workers confuse names with one lora_id. Until a worker has said what it is, a model
// that holds its name keeps it, and one that does not waits.
void Observer::observe_id_owner(ModelWorld& world, bool has_dynamo, bool has_answer) const {
  const DynamoModel& model = *world.model;
  if (model.spec.model_type != kinds::ModelType::kLora || model.metadata.deleting() ||
      world.conflict_owner)
    return;
  const std::string& name = model.spec.model_name;
  const bool holds_name = world.applied && world.applied->holds(name);
  if (!has_dynamo && (holds_name || has_answer)) return;
  std::vector<Claim> claims = {claim_of(model, id_text)};
  std::vector<std::string> rival_names = {name};
  for (const auto& rival : caches_.models.by_index(kBySlug, id_key(base_key(model), name))) {
    // A colliding name that a rival is still unloading is handled per worker; see id_collision.
    const std::string& other = rival->spec.model_name;
    if (rival->metadata.name == model.metadata.name || other == name ||
        id_text(other) != claims.front().slug)
      continue;
    claims.push_back(claim_of(*rival, id_text));
    rival_names.push_back(other);
  }
  const std::size_t owner = owner_of(claims.front().slug, claims).value_or(0);
  if (owner == 0) return;
  world.conflict_owner = claims[owner].object;
  world.conflict_name = rival_names[owner];
}

// The first in key order, so that what is said does not jump about.
void Observer::observe_same_name(ModelWorld& world) const {
  const auto& spec = world.model->spec;
  const std::string name = world.model->metadata.ns + "/" + spec.model_name;
  for (const auto& other : caches_.models.by_index(kByName, name)) {
    if (other->spec.base_model_name == spec.base_model_name) continue;
    world.same_name_elsewhere = other->metadata.name;
    return;
  }
}

EndpointView Observer::observe_member(const ModelWorld& world, const Member& member,
                                      const std::vector<std::string>& names) const {
  EndpointView view;
  view.pod_name = member.identity.pod_name;
  view.pod_uid = member.identity.pod_uid;
  view.container_id = member.container_id;
  view.address = member.address;
  view.is_endpoint = member.is_endpoint;
  view.should_hold = member.is_endpoint;
  view.pod_ready = member.ready;
  view.callable = member.identity.callable;
  view.terminating = member.terminating;
  view.pod_message = member.message;
  view.prefill_group = member.prefill_group;
  pool_.show(view.pod_uid, view, names);
  for (const std::string& name : names) {
    const bool is_unseen = view.adapter(name).load.state() == PendingLoad::State::kUnobserved;
    if (is_unseen && may_have_sent_load(world, name, view)) view.adapters[name].load.assume_sent();
  }
  for (const std::string& owed : member.debts) {
    if (owed == names.front()) {
      view.adapters[owed].owed = true;
    } else if (lora::discovery_slug(owed) == lora::discovery_slug(names.front())) {
      view.blocking_debt = owed;
    }
  }
  return view;
}

void Observer::observe_all_workers(ModelWorld& world) {
  const DynamoModel& model = *world.model;
  const Members& members = this->members(model.metadata.ns, model.spec.base_model_name);
  world.services = members.services;
  world.shares_batch_slot = model.spec.model_type == kinds::ModelType::kLora &&
                            members.has_one_batch_slot &&
                            caches_.models.count(kAdaptersByBase, base_key(model)) > 1;
  const std::vector<std::string> names = names_of(world);
  for (const Member& member : members.all) {
    world.endpoints.push_back(observe_member(world, member, names));
  }
  observe_id_owner(world, std::ranges::any_of(world.endpoints, &EndpointView::is_dynamo),
                   std::ranges::any_of(world.endpoints, &EndpointView::listed_once));
}

void Observer::observe_copies(ModelWorld& world) {
  const DynamoModel& model = *world.model;
  const PlacedBase& base = placer_.base_of(model);
  world.services = base.services;
  world.shares_batch_slot = !is_on_demand(model) && base.has_one_batch_slot &&
                            caches_.models.count(kAdaptersByBase, base.key) > 1;
  observe_id_owner(world, base.summary.has_dynamo, base.summary.has_answer);
  // A copy under a name that another model owns is that model's.
  std::vector<std::string> ours = world.owned_names;
  if (!world.conflict_owner && !model.metadata.deleting()) ours.push_back(model.spec.model_name);
  const std::vector<std::string> names = names_of(world);
  for (const Site& site : placer_.assign(world, ours)) {
    EndpointView view = observe_member(world, site.worker->member, names);
    view.group = site.worker->group;
    view.should_hold = site.is_assigned;
    const auto is_absent = [&](const std::string& name) { return surely_absent(name, view); };
    view.is_endpoint = site.is_assigned || !std::ranges::all_of(ours, is_absent);
    world.endpoints.push_back(std::move(view));
  }
}

ModelWorld Observer::observe(std::shared_ptr<const DynamoModel> model) {
  ModelWorld world;
  world.model = std::move(model);
  world.applied = applied_of(*world.model);
  const bool deleting = world.model->metadata.deleting();
  // What is to be unloaded is found by the pods alone.
  world.discovery_failure = deleting ? pods_failure() : discovery_failure();
  const bool lora = world.model->spec.model_type == kinds::ModelType::kLora;
  if (!deleting) world.problems = kinds::validate_spec(world.model->spec).problems;
  if (lora) {
    observe_owners(world);
    observe_same_name(world);
    world.source = describe_source(policy_.policy(), *world.model, world.applied);
    if (world.model->spec.canary) world.canary = describe_canary(policy_.policy(), *world.model);
    world.demand = pool_.demand_of(world.model->metadata.uid);
    world.trials = trials_.find(*world.model);
    placer_.observe_resolution(world);
    if (is_placed(*world.model) || world.model->spec.canary || is_suspected(world) ||
        !world.source.expected_digest.empty() ||
        kinds::is_served_on_demand(*world.model, world.model->status.accepted))
      world.workers = placer_.base_of(*world.model).trial_workers;
  }
  if (is_placed(*world.model)) {
    observe_copies(world);
  } else {
    observe_all_workers(world);
  }
  const bool has_workers = world.placement
                               ? !world.placement->groups.empty()
                               : std::ranges::any_of(world.endpoints, &EndpointView::is_endpoint);
  if (!deleting && !has_workers) world.served = served_in(world.model->metadata.ns);
  return world;
}

}  // namespace dynamod::controllers::model
