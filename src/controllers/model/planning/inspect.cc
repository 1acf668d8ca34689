#include <algorithm>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/state/loaded_content.h"
#include "controllers/model/state/witness.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::controllers::model {

namespace {

using lora::EndpointReason;

// Whether the agent reports the wanted content and checks for its copy.
bool meets_terms(const ModelWorld& world, const Versions& versions, const CopyPlan& copy) {
  const ModelVersion& wanted = versions.wanted;
  const auto& told = copy.adapter.told;
  const bool is_chosen = versions.is_recorded && copy.worker.traits.has_agent;
  if (!told) return wanted.integrity.empty() && !is_chosen;
  const bool has_content = wanted.digest.empty() ? !is_chosen || told->revision == wanted.revision
                                                 : told->digest == wanted.digest;
  const bool is_checked =
      told->integrity == wanted.integrity ||
      (!wanted.digest.empty() && told->integrity == integrity_with(wanted, wanted.digest));
  // A copy that another model left was not read with this model's credentials.
  return has_content && is_checked &&
         (wanted.secret().empty() || told->uid == world.model->metadata.uid);
}

// A worker without the agent lists only names. Unless this process loaded the copy, its source has
// to be inferred from the annotation and the stored status.
bool has_wanted_source(const ModelWorld& world, const Goal& goal, const CopyPlan& copy) {
  const AdapterView& adapter = copy.adapter;
  if (adapter.source) return *adapter.source == goal.versions.wanted.source;
  if (adapter.owed || adapter.unload_may_run) return false;
  if (!goal.from) return true;
  // During a rollout, only the stored status knows what an earlier process has loaded. One of an
  // older generation may be from before a rollout that was since taken back.
  const kinds::ModelEndpoint* seen = find_seen(world.status(), copy.worker);
  return !world.is_edited() && seen != nullptr && seen->container_id == copy.worker.container_id &&
         seen->source == lora::source_text(goal.versions.wanted.uri);
}

// A first load names no content. It counts as a load of the content that another first load has
// found, but not of one that an update has chosen.
bool asks_for(const Versions& versions, const CopyTerms& sent) {
  const ModelVersion& wanted = versions.wanted;
  if (!same_terms(sent.source, wanted.terms)) return false;
  if (!sent.digest.empty()) return sent.digest == wanted.digest;
  return !versions.is_recorded || (!sent.revision.empty() && sent.revision == wanted.revision);
}

// The digest of one worker's first load is no reason to cancel the others.
bool is_obsolete(const Goal& goal, const Operation& load) {
  const ModelVersion& wanted = goal.versions.wanted;
  if (load.source != wanted.source || !same_terms(load.terms.source, wanted.terms)) return true;
  const bool is_first_load = load.terms.revision.empty() && load.terms.digest.empty();
  return !asks_for(goal.versions, load.terms) && (!is_first_load || goal.handles_request);
}

// The last failure, unless it was a load of another URI, or of the wanted one under terms or a
// revision that have changed.
const FailedOperation* last_failure(const ModelWorld& world, const Versions& versions,
                                    const AdapterView& adapter) {
  if (!adapter.failed) return nullptr;
  const Operation& operation = adapter.failed->operation;
  // The failure of an earlier update must not pause this one until its own retry is due.
  if (adapter.failed->is_restored && operation.update != update_id(world)) return nullptr;
  const Text& revision = operation.terms.revision;
  const bool is_outdated =
      operation.source == versions.wanted.source
          ? !asks_for(versions, operation.terms) ||
                (!revision.empty() && revision != versions.wanted.revision && !operation.amends)
          : operation.loads() && !adapter.unload_may_run;
  return is_outdated ? nullptr : &*adapter.failed;
}

// An amendment is sent once. Without a revision the agent would read the source again, so such a
// copy of an All model is not amended.
bool has_other_terms(const ModelWorld& world, const Versions& versions, const CopyPlan& copy) {
  const auto& told = copy.adapter.told;
  if (!copy.worker.traits.has_agent || copy.adapter.running || !told ||
      told->state != worker::AdapterState::kLoaded)
    return false;
  const CopyTerms terms = amended_terms(world, versions.wanted, copy);
  const bool is_ours = terms.uid == told->uid;
  const bool agrees = is_ours && terms.moves == told->moves && terms.revision == told->revision &&
                      !is_mislabelled(versions.wanted, copy.worker, copy.adapter);
  const bool risks_content =
      is_ours && terms.revision.empty() && terms.digest.empty() && !world.placement;
  return !agrees && !risks_content && copy.adapter.amended != terms;
}

CopyState state_of(const ModelWorld& world, const Goal& goal, const EndpointPlan& copy) {
  const Versions& versions = goal.versions;
  const AdapterView& adapter = copy.adapter;
  if (const auto& running = adapter.running;
      running && !(running->amends && copy.loaded == Loaded::kWanted)) {
    const bool is_superseded = copy.worker.traits.has_agent && running->loads() &&
                               !running->amends && !running->falls_back &&
                               is_obsolete(goal, *running);
    return is_superseded ? CopyState::kSuperseded : CopyState::kBusy;
  }
  if (copy.loaded == Loaded::kNo) return CopyState::kMissing;
  if (copy.loaded == Loaded::kWanted)
    return has_other_terms(world, versions, copy) ? CopyState::kOtherTerms : CopyState::kCurrent;
  const bool was_confirmed = adapter.source == versions.wanted.source && adapter.amended &&
                             asks_for(versions, *adapter.amended) &&
                             (versions.wanted.digest.empty() || versions.wanted.is_pinned() ||
                              !adapter.amended->digest.empty());
  return was_confirmed && last_failure(world, versions, adapter) == nullptr
             ? CopyState::kContradicted
             : CopyState::kOutdated;
}

void examine(const ModelWorld& world, const Goal& goal, EndpointPlan& copy) {
  const Versions& versions = goal.versions;
  const AdapterView& adapter = copy.adapter;
  copy.state = obstacle_to(world, copy.view, copy.name, versions.wanted);
  if (copy.state == CopyState::kAgentRequired && adapter.listed) copy.loaded = Loaded::kOther;
  if (copy.state != CopyState::kMissing) return;
  if (adapter.listed) {
    const bool is_wanted =
        meets_terms(world, versions, copy) && has_wanted_source(world, goal, copy);
    copy.loaded = is_wanted ? Loaded::kWanted : Loaded::kOther;
  }
  copy.state = state_of(world, goal, copy);
  if (copy.loaded == Loaded::kWanted) return;

  const FailedOperation* failed = last_failure(world, versions, adapter);
  const bool is_of_wanted = failed != nullptr && failed->operation.source == versions.wanted.source;
  if (copy.state == CopyState::kOutdated || (copy.state == CopyState::kMissing && is_of_wanted))
    copy.last_failed = failed;
  // An unload that waits for the requests that use the adapter is no failure of the new source.
  if (is_of_wanted && failed->failure.reason != EndpointReason::kUnreachable &&
      !adapter.unload_may_run)
    copy.failure = &failed->failure;
  // An OnDemand model may have no endpoint, so its conditions report a failed resolve.
  const std::optional<Failure>& unresolved = awaited_resolution(world, versions).failure;
  if (unresolved && versions.is_unresolved() && copy.needs_load() && !is_on_demand(*world.model))
    copy.failure = &*unresolved;
}

// A prefill worker without LoRA handlers is covered by a sibling that has the adapter.
const WorkerView* covering_sibling(const EndpointPlan& copy, std::span<const EndpointPlan> all) {
  const bool lacks_lora = (copy.state == CopyState::kNoContact && copy.worker.lacks_lora()) ||
                          (copy.last_failed != nullptr &&
                           copy.last_failed->failure.reason == EndpointReason::kLoraDisabled);
  if (!lacks_lora || !copy.worker.prefill_group || !copy.worker.pod_ready) return nullptr;
  const auto sibling = std::ranges::find_if(all, [&](const EndpointPlan& other) {
    return other.worker.prefill_group == copy.worker.prefill_group &&
           other.loaded == Loaded::kWanted;
  });
  return sibling == all.end() ? nullptr : &sibling->worker;
}

}  // namespace

std::vector<EndpointPlan> inspect(const ModelWorld& world, const Goal& goal) {
  std::vector<EndpointPlan> endpoints;
  endpoints.reserve(world.endpoints.size());
  for (const EndpointView& view : world.endpoints) {
    endpoints.push_back({{*view.worker, world.name(), view.adapter(world.name())}, view});
    for (const std::string& name : world.owned_names) {
      if (name != world.name())
        endpoints.back().former.push_back({*view.worker, name, view.adapter(name)});
    }
    if (goal.mode == Mode::kActive || goal.mode == Mode::kHalted)
      examine(world, goal, endpoints.back());
  }
  for (EndpointPlan& copy : endpoints) copy.covered_by = covering_sibling(copy, endpoints);
  return endpoints;
}

}  // namespace dynamod::controllers::model
