// The plan for one model: what is wanted, the roll of a changed source, names to be taken off, and
// the way out.
#include "controllers/model/planning/plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "controllers/model/planning/accepted.h"
#include "controllers/model/planning/canary_plan.h"
#include "controllers/model/planning/check.h"
#include "controllers/model/planning/peers.h"
#include "controllers/model/planning/update_trial.h"
#include "controllers/model/planning/last_good.h"
#include "controllers/model/planning/tracking.h"
#include "controllers/model/planning/handover.h"
#include "controllers/model/planning/terms.h"
#include "controllers/model/state/witness.h"
#include "controllers/model/planning/resolution_plan.h"
#include "controllers/model/planning/unload_plan.h"

namespace dynamod::controllers::model {

namespace {

using lora::EndpointReason;

constexpr std::size_t kRollDivisor = 4;  // 25 % of the endpoints at a time, at least one
// A roll waits so long for a load of an endpoint that serves nothing; the worker may hang in it.
constexpr Duration kFirstLoadLimit = std::chrono::minutes(5);
// By then an agent has confirmed a deletion or failed to, and the status can name it.
constexpr Duration kRevocationRecheck = std::chrono::seconds(10);

// Prefill workers without LoRA handlers are covered by a sibling of their group that serves the
// adapter.
void cover_by_peers(const ModelWorld& world, std::vector<Verdict>& verdicts) {
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    if (verdicts[i].reason != EndpointReason::kLoraDisabled || !endpoint.prefill_group ||
        !endpoint.pod_ready)
      continue;
    for (std::size_t j = 0; j < verdicts.size(); ++j) {
      if (world.endpoints[j].prefill_group != endpoint.prefill_group ||
          verdicts[j].loaded != Loaded::kWanted)
        continue;
      verdicts[i].covered = true;
      verdicts[i].reason = EndpointReason::kCoveredByPeer;
      verdicts[i].message = "has no LoRA handlers; " + world.endpoints[j].pod_name.str() +
                            " of its group serves the adapter";
      break;
    }
  }
}

// The annotation as it should read once what is known now is taken into account; plan_old_names()
// takes off what is gone.
Applied next_applied(const ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  const std::string& source = world.source.version.source;
  Applied next{
      .names = {model.spec.model_name}, .source = source, .from = std::nullopt, .unsure = {}};
  if (!world.applied) {
    // Taken over from another operator: only an object that was never edited tells what its
    // adapter's source is. One that no operator has touched has loaded nothing: what is there under
    // its name came from elsewhere.
    const bool is_taken_over = model.metadata.has_finalizer(kinds::kFinalizer);
    const bool is_there = std::ranges::any_of(world.endpoints, [&](const EndpointView& endpoint) {
      return endpoint.adapter(model.spec.model_name).listed;
    });
    if (is_taken_over ? model.metadata.generation != 1 : is_there) next.from = "";
    return next;
  }
  for (const std::string& name : world.applied->names) {
    if (name != model.spec.model_name) next.names.push_back(name);
  }
  next.from =
      world.applied->source == source ? world.applied->from : std::optional(world.applied->source);
  // Copies under a former name may have missed a change of the source.
  const bool takes_name_back = world.applied->holds(model.spec.model_name) &&
                               world.applied->names.front() != model.spec.model_name;
  if (takes_name_back && !next.from) next.from = "";
  return next;
}

// Sets the plan's verdicts, and returns what they were judged against.
Wanted judge_all(const ModelWorld& world, ModelPlan& plan) {
  Wanted wanted{world.model->spec.model_name, plan.versions.wanted, next_applied(world),
                update_id(world)};
  Applied& next = wanted.applied;
  next.integrity = wanted.version.integrity;
  next.revision = plan.versions.rollout_revision;
  if (world.applied) next.request = world.applied->request;
  if (!next.from && changes_content(world, plan.versions)) next.from = next.source;
  for (const EndpointView& endpoint : world.endpoints) {
    plan.verdicts.push_back(judge_endpoint(wanted, endpoint, *world.model));
  }
  cover_by_peers(world, plan.verdicts);
  return wanted;
}

bool source_is_settled(const Wanted& wanted, const EndpointView& endpoint, const Verdict& verdict) {
  return surely_absent(wanted.name, endpoint) ||
         (verdict.loaded == Loaded::kWanted && !endpoint.adapter(wanted.name).running);
}

// When a load that is due or runs there was begun, as far as the status tells: it knows of loads
// that wait for their turn, and of those of an earlier process.
WallTime loading_since(const ModelWorld& world, const EndpointView& endpoint, WallTime now) {
  const kinds::ModelEndpoint* seen = find_seen(world.model->status, endpoint);
  const bool is_told = seen != nullptr && seen->reason == to_string(EndpointReason::kLoading);
  return is_told ? seen->since.value_or(now) : now;
}

// Chooses which endpoints that serve another source are reloaded now.
void plan_roll(const ModelWorld& world, ModelPlan& plan, std::vector<std::size_t> candidates,
               PlanTime now) {
  Roll roll;
  std::size_t in_progress = 0;
  bool others_first = false;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    const Verdict& verdict = plan.verdicts[i];
    if (!endpoint.should_hold || !endpoint.callable || endpoint.contact) continue;
    ++roll.total;
    if (verdict.loaded == Loaded::kWanted) ++roll.updated;
    if (verdict.failure && !roll.paused) {
      roll.paused = endpoint.pod_name.str() + ": " +
                    std::string(to_string(verdict.failure->reason)) + ": " +
                    verdict.failure->message;
    }
    const AdapterView& adapter = endpoint.adapter(world.model->spec.model_name);
    const auto& running = adapter.running;
    const bool reloads = running && running->kind == Operation::Kind::kReload;
    if (reloads || (!running && adapter.unload_may_run)) ++in_progress;
    const bool loads_now = verdict.step == Operation::Kind::kLoad && !verdict.not_before;
    const bool loads = loads_now || (running && running->kind == Operation::Kind::kLoad);
    if (!loads) continue;
    const Duration left = loading_since(world, endpoint, now.wall) + kFirstLoadLimit - now.wall;
    if (left <= Duration::zero()) continue;
    others_first = true;
    wake_at(plan, now.steady + left);
  }
  const bool has_one_spare = world.placement && !world.placement->replaces_in_place;
  const std::size_t budget = std::max<std::size_t>(1, has_one_spare ? 1 : roll.total / kRollDivisor);
  for (const std::size_t i : candidates) {
    if (plan.verdicts[i].not_before > now.steady) continue;
    const EndpointView& endpoint = world.endpoints[i];
    const bool is_begun = endpoint.adapter(world.model->spec.model_name).unload_may_run;
    const bool is_retry = plan.verdicts[i].failure || is_begun;
    if (!is_retry && (roll.paused || others_first || in_progress >= budget)) continue;
    const bool is_disruptive =
        !is_begun && retry_is_disruptive(endpoint.adapter(world.model->spec.model_name));
    const bool is_busy = others_first || in_progress > 0 || !plan.actions.empty();
    if (is_retry && is_disruptive && is_busy) continue;
    if (!is_begun && delays_reload(world, plan, i, now)) continue;
    if (!is_begun) ++in_progress;
    const ModelVersion& wanted = plan.versions.wanted;
    plan.actions.push_back({endpoint.pod_uid, Operation::Kind::kReload,
                            world.model->spec.model_name, wanted.uri, wanted.source});
  }
  plan.roll = std::move(roll);
}

// The wanted adapter on every endpoint that should hold it.
void plan_loads(const ModelWorld& world, const Wanted& wanted, ModelPlan& plan, PlanTime now) {
  std::vector<std::size_t> to_reload;
  bool reloading = false;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    const Verdict& verdict = plan.verdicts[i];
    const auto& running = endpoint.adapter(wanted.name).running;
    if (running && running->kind == Operation::Kind::kReload) reloading = true;
    if (!endpoint.should_hold || !verdict.step) continue;
    if (verdict.not_before > now.steady) wake_at(plan, verdict.not_before);
    // With `from` in the annotation the next process trusts nothing anyway.
    // For a placed model it examines only the pods in the status.
    const bool is_examined = !world.placement || find_seen(world.model->status, endpoint) != nullptr;
    const bool has_witness =
        (wanted.applied.from && is_examined) || admits_load(world.model->status, endpoint);
    if (!has_witness) plan.awaits_witness = true;
    if (!has_witness) continue;
    if (verdict.step == Operation::Kind::kReload) to_reload.push_back(i);
    if (verdict.step != Operation::Kind::kLoad || verdict.not_before > now.steady) continue;
    plan.actions.push_back(
        {endpoint.pod_uid, Operation::Kind::kLoad, wanted.name, wanted.version.uri, wanted.applied.source});
  }
  const bool is_edited = wanted.applied.from && !wanted.applied.from->empty();
  if (!to_reload.empty() || reloading || is_edited)
    plan_roll(world, plan, std::move(to_reload), now);
}

// Names that are not (or no longer) wanted: unloaded where this object still owns them, forgotten
// when gone everywhere.
void plan_old_names(const ModelWorld& world, Applied& applied, ModelPlan& plan, SteadyTime now) {
  std::erase_if(applied.names, [&](const std::string& name) {
    if (name == world.model->spec.model_name && !world.conflict_owner) return false;
    if (std::ranges::find(world.owned_names, name) == world.owned_names.end()) return true;
    const bool serves = serves_until_renamed(world, name);
    NameUnload unload = serves ? plan_unload(name, yielding_former_name(world, plan, name), now)
                               : plan_unload(name, world.endpoints, now);
    std::ranges::move(unload.actions, std::back_inserter(plan.actions));
    wake_at(plan, unload.recheck_at);
    return !serves && unload.done();
  });
}

// Whether the annotation may say that the model has not reached any worker.
bool stays_unsent(const ModelWorld& world, const Applied& next, const ModelPlan& plan) {
  const bool is_new = !world.model->metadata.has_finalizer(kinds::kFinalizer);
  if (!(world.applied ? world.applied->unsent : is_new) || !plan.actions.empty()) return false;
  return std::ranges::none_of(world.endpoints, [&](const EndpointView& endpoint) {
    return std::ranges::any_of(
        next.names, [&](const std::string& name) { return endpoint.adapter(name).listed; });
  });
}

void plan_present(const ModelWorld& world, ModelPlan& plan, PlanTime now) {
  Wanted wanted = judge_all(world, plan);
  plan.handles_request = completes_request(world, plan.versions);
  if (plan.handles_request) wanted.applied.request = world.source.request;
  plan_resolution(world, plan, now.steady);
  plan_update_trial(world, plan, now.steady);
  bool settled = true;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    settled = settled && source_is_settled(wanted, world.endpoints[i], plan.verdicts[i]);
  }
  // A change that is written just now cannot be finished yet: `from` goes with a later look.
  if (settled && world.applied && world.applied->from == wanted.applied.from)
    wanted.applied.from.reset();
  plan.is_rolled_out = is_rolled_out(world, plan);
  plan_last_good(world, wanted, plan, now);
  // The revision that a request has resolved binds only its own rollout, while that can succeed.
  std::string& revision = wanted.applied.revision;
  if (!revision.empty() && !plan.versions.tracks_revision) {
    const bool is_abandoned = !plan.handles_request && is_gone_from_source(world, revision) &&
                              !plan.versions.promoted;
    if (is_abandoned || (settled && !wanted.applied.from)) revision.clear();
  }
  plan_loads(world, wanted, plan, now);
  if (!wanted.applied.from) plan_amendments(world, plan, now.steady);
  plan_peers(world, plan, now);
  if (world.placement) {
    plan_releases(world, plan, now);
  } else {
    plan_departures(world, plan, now);
  }
  plan_old_names(world, wanted.applied, plan, now.steady);
  wanted.applied.unsure = unsure_names(world, wanted.applied);
  wanted.applied.unsent = stays_unsent(world, wanted.applied, plan);
  if (world.applied != wanted.applied) plan.write_applied = wanted.applied;
  if (!world.model->metadata.has_finalizer(kinds::kFinalizer))
    plan.finalizer = FinalizerChange::kAdd;
}

// The object lost its name to another one: it loads nothing, and takes off what it still owns under
// older names.
void plan_stalled(const ModelWorld& world, ModelPlan& plan, SteadyTime now) {
  for (const EndpointView& endpoint : world.endpoints) {
    Verdict verdict;
    verdict.reason = EndpointReason::kNameConflict;
    verdict.message = "the name belongs to another object";
    if (!endpoint.callable) verdict.reason = EndpointReason::kPodNotReady;
    plan.verdicts.push_back(std::move(verdict));
  }
  if (!world.applied || world.model->spec.suspend) return;
  Applied applied = *world.applied;
  plan_old_names(world, applied, plan, now);
  applied.unsure = unsure_names(world, applied);
  if (applied != *world.applied) plan.write_applied = std::move(applied);
}

// No operator has sent the name to this pod, so a deletion does not need its answer.
bool never_received(const ModelWorld& world, const std::string& name,
                    const EndpointView& endpoint) {
  const AdapterView& adapter = endpoint.adapter(name);
  if (adapter.listed || adapter.running) return false;
  if (world.applied && world.applied->unsent) return true;
  // A worker gets no load before it has answered a list.
  return !endpoint.has_answered && (!endpoint.predates_process || world.known_since_creation);
}

void plan_deletion(const ModelWorld& world, ModelPlan& plan, PlanTime now,
                   const PlanOptions& options) {
  if (!world.model->metadata.has_finalizer(kinds::kFinalizer)) {
    plan.verdicts.resize(world.endpoints.size());
    return;
  }
  // What was seen last may be old: no worker is called, and none counts as done.
  const bool is_blind = world.discovery_failure.has_value();
  const bool is_unsent = world.applied && world.applied->unsent;
  std::set<Text> skipped;     // pod uids
  std::map<Text, Debt> debts;  // by pod uid
  for (const std::string& name : world.owned_names) {
    NameUnload unload = plan_unload(name, world.endpoints, now.steady);
    if (!is_blind) std::ranges::move(unload.actions, std::back_inserter(plan.actions));
    wake_at(plan, unload.recheck_at);
    for (const EndpointView& endpoint : world.endpoints) {
      if (surely_absent(name, endpoint)) continue;
      if (never_received(world, name, endpoint)) {
        skipped.insert(endpoint.pod_uid);
        continue;
      }
      Debt& debt = debts[endpoint.pod_uid];
      debt.pod_name = endpoint.pod_name;
      debt.pod_uid = endpoint.pod_uid;
      debt.names.push_back(name);
    }
  }
  for (const EndpointView& endpoint : world.endpoints) {
    plan.verdicts.push_back(
        judge_unloading(world.owned_names, endpoint, "the model is being deleted"));
    if (debts.contains(endpoint.pod_uid)) plan.unloading.push_back(endpoint.pod_name);
  }
  const bool is_revoked = !world.placement || !world.placement->unrevoked;
  if (!is_revoked && world.placement->unrevoked->empty())
    wake_at(plan, now.steady + kRevocationRecheck);
  // An OnDemand model reaches workers without the operator sending it.
  const bool is_nowhere = is_unsent && !is_on_demand(*world.model);
  if (debts.empty() && is_revoked && (!is_blind || is_nowhere)) {
    plan.never_reached = skipped.size();
    plan.finalizer = FinalizerChange::kRemove;
    return;
  }
  const WallTime give_up_at =
      world.model->metadata.deletion_timestamp.value_or(now.wall) + options.unload_give_up;
  if (now.wall < give_up_at) {
    wake_at(plan, now.steady + (give_up_at - now.wall));
    return;
  }
  plan.gave_up = true;
  plan.debts_are_guessed = is_blind;
  plan.finalizer = FinalizerChange::kRemove;
  for (auto& [uid, debt] : debts) plan.debts.push_back(std::move(debt));
}

}  // namespace

void wake_at(ModelPlan& plan, std::optional<SteadyTime> when) {
  if (when) plan.recheck_at = std::min(plan.recheck_at.value_or(*when), *when);
}

ModelPlan plan_model(const ModelWorld& world, PlanTime now, const PlanOptions& options) {
  ModelPlan plan;
  const kinds::DynamoModel& model = *world.model;
  const bool deleting = model.metadata.deletion_timestamp.has_value();
  const bool lora = model.spec.model_type == kinds::ModelType::kLora;
  if (lora) plan.versions = read_versions(world);
  if (deleting && world.owned_names.empty()) {
    if (model.metadata.has_finalizer(kinds::kFinalizer)) plan.finalizer = FinalizerChange::kRemove;
    plan.verdicts.resize(world.endpoints.size());
    return plan;
  }
  if (deleting) {
    plan_deletion(world, plan, now, options);
  } else if (world.discovery_failure || !world.problems.empty()) {
    Verdict idle;
    idle.reason = EndpointReason::kLoadFailed;
    idle.message = "nothing is done here: see the conditions of the model";
    plan.verdicts.assign(world.endpoints.size(), idle);
    if (lora && !world.discovery_failure && !world.conflict_owner)
      release_terminating(world, plan, now.steady);
  } else if (!lora) {
    for (const EndpointView& endpoint : world.endpoints)
      plan.verdicts.push_back(judge_tracked(endpoint));
  } else if (world.conflict_owner) {
    plan_stalled(world, plan, now.steady);
  } else if (is_halted(world)) {
    judge_all(world, plan);
    withhold_loads(world, plan);
    release_terminating(world, plan, now.steady);
  } else {
    plan_present(world, plan, now);
  }
  plan_history(world, plan, now.steady);
  plan.accepted = accepted_version(world, plan);
  plan_canary(world, plan, now.steady);
  plan_check(world, plan, now.steady);
  return plan;
}

}  // namespace dynamod::controllers::model
