#include "controllers/model/observer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "base/text/timestamp.h"
#include "controllers/model/idle/idle_bases.h"
#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/state/describe.h"
#include "controllers/model/state/name_owner.h"
#include "controllers/model/state/witness.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kinds/model/folder_model.h"
#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/lora_id.h"

namespace dynamod::controllers::model {

namespace {

using kinds::DynamoModel;

std::string exact_text(std::string_view name) {
  return std::string(name);
}

std::string id_text(std::string_view name) {
  return std::to_string(lora::lora_id(name));
}

template <class Informer>
std::optional<DiscoveryFailure> failure_of(const Informer& informer, std::string_view what,
                                           const Clock& clock, Duration limit) {
  const runtime::Contact& contact = informer.contact();
  const std::string error = contact.last_error ? contact.last_error->message : "no answer";
  if (contact.state == runtime::Contact::State::kRefused) {
    return {{fmt::format("cannot watch {0}: {1}; grant the operator get, list and watch on {0}",
                         what, error)}};
  }
  if (!contact.synced) return {{fmt::format("{} were never seen: {}", what, error)}};
  if (clock.now() - *contact.last_contact <= limit) return std::nullopt;
  const WallTime seen = clock.wall() - (clock.now() - *contact.last_contact);
  return {{fmt::format("{} were last seen at {}: {}", what, format_time(seen), error)}};
}

}  // namespace

std::optional<DiscoveryFailure> Observer::pods_failure() const {
  return failure_of(services_.caches.pods, "pods", services_.clock, options_.contact_limit);
}

std::optional<DiscoveryFailure> Observer::discovery_failure() const {
  if (auto failure = pods_failure()) return failure;
  return failure_of(services_.caches.slices, "endpointslices", services_.clock,
                    options_.contact_limit);
}

std::shared_ptr<const ServedModels> Observer::served_in(const std::string& name_space) {
  std::shared_ptr<const ServedModels>& known = served_[name_space];
  if (known) return known;
  ServedModels served;
  for (const auto& user : services_.caches.users.by_index(kByNamespace, name_space)) {
    if (!user->spec.model_ref.name.empty())
      served.base_models.insert(user->spec.model_ref.name);
    else if (kinds::is_worker_type(user->spec.type))
      served.without_ref.insert(user->metadata.name);
  }
  for (const PodPtr& pod : services_.caches.pods.by_index(kByNamespace, name_space)) {
    const std::string_view base = pod->metadata.annotation(kinds::kBaseModelAnnotation);
    if (!base.empty()) served.base_models.emplace(base);
  }
  known = std::make_shared<const ServedModels>(std::move(served));
  return known;
}

// Decides which of `names` the model owns, and whether another model owns its current name. Without
// one owner for each name, two models would replace or unload each other's copies.
void Observer::observe_names(const PlacedBase& base, const std::vector<std::string>& names,
                             ModelWorld& world) const {
  const auto& models = services_.caches.models;
  const DynamoModel& model = *world.model;
  const bool is_parked = kinds::is_parked(model.metadata);
  for (const ModelPtr& other : models.by_index(kByName, model.metadata.ns + "/" + world.name())) {
    if (other->spec.base_model_name != base.name && !world.same_name_elsewhere)
      world.same_name_elsewhere = other->metadata.name;
  }
  for (const std::string& name : names) {
    const ModelPtr owner =
        other_owner(model, name, models.by_index(kBySlug, slug_key(base.key, name)), exact_text);
    if (owner && name == world.name() && !is_parked) world.conflict_owner = owner->metadata.name;
    if (!owner && (world.applied ? world.applied->holds(name) : model.metadata.deleting()))
      world.owned_names.push_back(name);
  }
  world.yields_name = world.conflict_owner && kinds::is_folder_model(model.metadata);
  // Only Dynamo's workers confuse different names. Until a worker has said what it is, a model that
  // holds its name keeps it, and one that does not waits.
  const bool may_lose =
      base.summary.has_dynamo || (world.may_have_dynamo && !world.owns(world.name()));
  if (world.conflict_owner || model.metadata.deleting() || is_parked || !may_lose) return;
  const std::string& name = world.name();
  ModelPtr owner = other_owner(model, name, models.by_index(kBySlug, slug_key(base.key, name)),
                               lora::discovery_slug);
  if (!owner) {
    // A colliding name that a rival is still unloading is handled per worker; see id_collision.
    std::vector<ModelPtr> rivals = models.by_index(kBySlug, id_key(base.key, name));
    std::erase_if(rivals, [&](const ModelPtr& one) {
      return one->spec.model_name == name || id_text(one->spec.model_name) != id_text(name);
    });
    owner = other_owner(model, name, rivals, id_text);
    if (owner) world.conflict_name = owner->spec.model_name;
  }
  if (owner) world.conflict_owner = owner->metadata.name;
}

void Observer::observe_endpoints(const std::vector<std::string>& names, ModelWorld& world) const {
  // A copy under a name that another model owns is that model's.
  std::vector<std::string> ours = world.owned_names;
  const kube::ObjectMeta& metadata = world.model->metadata;
  if (!world.conflict_owner && !metadata.deleting() && !kinds::is_parked(metadata))
    ours.push_back(world.name());
  world.endpoints = services_.placer.assign(world, ours);
  const ListedNames::Counts colliding = services_.pool.listed_names().with_id_of(world.name());
  for (EndpointView& view : world.endpoints) {
    const WorkerView& worker = *view.worker;
    services_.pool.show(view, names);
    for (auto& [name, adapter] : view.adapters) {
      if (adapter.load.state() == PendingLoad::State::kUnobserved &&
          may_have_sent_load(world, name, view))
        adapter.load.assume_sent();
    }
    for (const auto& [other, count] : colliding) {
      if (other != world.name() && worker.is_dynamo && !view.adapter(world.name()).listed &&
          services_.pool.holds(worker.pod_uid, other))
        view.id_collision = other.str();
    }
    for (const std::string& owed : worker.debts) {
      if (owed == world.name()) {
        view.adapters[owed].owed = true;
      } else if (worker.is_dynamo &&
                 lora::discovery_slug(owed) == lora::discovery_slug(world.name())) {
        view.blocking_debt = &owed;
      }
    }
    const auto is_absent = [&](const std::string& name) {
      return surely_absent(worker, view.adapter(name));
    };
    view.is_endpoint =
        view.should_hold || (world.placement && !std::ranges::all_of(ours, is_absent));
  }
}

ModelWorld Observer::observe(ModelPtr object) {
  ModelWorld world;
  world.model = std::move(object);
  const DynamoModel& model = *world.model;
  world.applied = applied_of(model);
  const bool deleting = model.metadata.deleting();
  // A deletion finds its copies through the pods, so it does not depend on EndpointSlices.
  world.discovery_failure = deleting ? pods_failure() : discovery_failure();
  if (!deleting) world.problems = kinds::validate_spec(model.spec).problems;
  const PlacedBase& base = services_.placer.base_of(model);
  world.workers = base.fleet.shared();
  world.services = base.services;
  world.idle = base.idle;
  if (!world.is_lora() && base.idle == kinds::IdleState::kAwake && base.fleet.groups().empty())
    world.idle = idle_state_of_weights(services_.caches, model);
  world.may_have_dynamo = base.summary.has_dynamo || !base.summary.has_answer;
  world.shares_batch_slot = world.is_lora() && !is_on_demand(model) && base.has_one_batch_slot &&
                            services_.caches.models.count(kAdaptersByBase, base.key) > 1;
  // These are all the names under which workers may hold the adapter.
  std::vector<std::string> names = {world.name()};
  if (world.applied)
    std::ranges::remove_copy(world.applied->names, std::back_inserter(names), world.name());
  if (world.is_lora()) {
    observe_names(base, names, world);
    world.source = describe_source(services_.policy.policy(), model, world.applied);
    if (model.spec.canary) world.canary = describe_canary(services_.policy.policy(), model);
    world.demand = services_.pool.demand_of(model.metadata.uid);
    world.trials = services_.trials.find(model);
    services_.placer.observe_resolution(world);
    services_.placer.observe_frontends(world);
  }
  observe_endpoints(names, world);
  if (!deleting && base.fleet.groups().empty() && world.idle == kinds::IdleState::kAwake)
    world.served = served_in(model.metadata.ns);
  return world;
}

}  // namespace dynamod::controllers::model
