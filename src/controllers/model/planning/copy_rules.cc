#include "controllers/model/planning/copy_rules.h"

#include <functional>

#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/lora_id.h"

namespace dynamod::controllers::model {

namespace {

bool collide_on_dynamo(const std::string& a, const std::string& b) {
  return a != b && (lora::discovery_slug(a) == lora::discovery_slug(b) ||
                    lora::lora_id(a) == lora::lora_id(b));
}

bool has_failed_unload(const AdapterView& adapter) {
  return adapter.failed && !adapter.failed->operation.loads();
}

// After its engine's restart, an agent reports a copy's source but does not list it, until it has
// loaded the copy again by itself.
bool is_held(const AdapterView& adapter) {
  return adapter.listed || (adapter.told && !adapter.told->source.empty());
}

// A load in flight is followed by the unload in the worker's own queue.
bool is_present(const AdapterView& adapter) {
  return is_held(adapter) || adapter.running || (adapter.told && adapter.told->is_busy);
}

bool needs_unload(const WorkerView& worker, const AdapterView& adapter) {
  // An agent reports a failed load until the name is unloaded. One attempt is enough, and nothing
  // waits for it: the agent also forgets the failure by itself after a while.
  if (surely_absent(worker, adapter))
    return worker.is_reachable() && adapter.told && !has_failed_unload(adapter);
  return worker.answers() && is_present(adapter) && (!adapter.running || adapter.running->loads());
}

}  // namespace

Step CopyPlan::step() const {
  if (desired == Desired::kKeep) return Step::kNone;
  if (desired == Desired::kLastGood) return Step::kRestore;
  if (desired == Desired::kNothing)
    return needs_unload(worker, adapter) ? Step::kUnload : Step::kNone;
  if (!needs_load()) return state == CopyState::kOtherTerms ? Step::kAmend : Step::kNone;
  return needs_first_load() ? Step::kLoad : Step::kReload;
}

bool surely_absent(const WorkerView& worker, const AdapterView& adapter) {
  if (worker.terminating && !worker.callable) return true;  // it will not come back
  // Its container has not started yet, or has crashed and taken the copies with it.
  if (!worker.callable && worker.container_id.empty() && !worker.has_started_agent)
    return !adapter.running && !adapter.load.may_run();
  if (worker.lacks_lora()) return !adapter.running;
  return worker.answers() && !is_held(adapter) && !adapter.running && !adapter.load.may_run();
}

void pace_unload(CopyPlan& copy, SteadyTime now) {
  const AdapterView& adapter = copy.adapter;
  if (!is_present(adapter) && !surely_absent(copy.worker, adapter))
    wake_at(copy.recheck_at, adapter.load.deadline());
  if (copy.step() == Step::kUnload && has_failed_unload(adapter) &&
      adapter.failed->retry_at > now) {
    copy.blocker = Blocker::kBackoff;
    wake_at(copy.recheck_at, adapter.failed->retry_at);
  }
}

CopyState obstacle_to(const ModelWorld& world, const EndpointView& view, const std::string& name,
                      const ModelVersion& version) {
  const WorkerView& worker = *view.worker;
  const bool is_denied =
      worker.contact && worker.contact->reason == lora::EndpointReason::kEngineDenied;
  if (!worker.callable && !is_denied) return CopyState::kPodNotReady;
  if (worker.contact) return CopyState::kNoContact;
  if (!worker.listed_once) return CopyState::kNotListedYet;
  if (version.needs_agent && !worker.traits.has_agent) return CopyState::kAgentRequired;
  if (view.blocking_debt != nullptr) return CopyState::kLeftoverCollision;
  if (colliding_former_name(world, view, name) != nullptr) return CopyState::kFormerNameCollision;
  return view.id_collision ? CopyState::kIdCollision : CopyState::kMissing;
}

const std::string* colliding_former_name(const ModelWorld& world, const EndpointView& view,
                                         const std::string& name) {
  if (!view.worker->is_dynamo || !world.applied) return nullptr;
  for (const std::string& other : world.applied->names) {
    if (collide_on_dynamo(other, name) && !surely_absent(*view.worker, view.adapter(other)))
      return &other;
  }
  return nullptr;
}

bool serves_until_renamed(const ModelWorld& world, const std::string& former_name) {
  const auto& accepted = world.status().accepted;
  return !world.conflict_owner && accepted && accepted->model_name == former_name &&
         former_name != world.name() &&
         !(world.may_have_dynamo && collide_on_dynamo(former_name, world.name()));
}

bool retry_is_disruptive(const AdapterView& adapter) {
  return adapter.listed && !adapter.told && adapter.failed && adapter.failed->is_restored;
}

std::size_t update_id(const ModelWorld& world) {
  if (!world.history.record || !world.applied) return 0;
  return std::hash<std::string>()(world.applied->request + world.applied->retry) +
         static_cast<std::size_t>(world.history.record->generation);
}

CopyTerms copy_terms(const ModelWorld& world, const ModelVersion& version,
                     const WorkerView& worker) {
  // Behind a gateway, a terminating worker serves for as long as it has the only copy. An agent
  // shows its versioned names before a gateway has connected.
  return {.uid = world.model->metadata.uid,
          .revision = version.revision,
          .moves = world.placement || worker.traits.has_gateway || worker.traits.holds_versions,
          .source = version.terms,
          .digest = version.is_pinned() ? "" : version.digest};
}

CopyTerms amended_terms(const ModelWorld& world, const ModelVersion& version,
                        const CopyPlan& copy) {
  CopyTerms terms = copy_terms(world, version, copy.worker);
  // Without a revision, the agent would read the source again.
  if (terms.revision.empty() && terms.uid == copy.adapter.told->uid)
    terms.revision = copy.adapter.told->revision;
  return terms;
}

}  // namespace dynamod::controllers::model
