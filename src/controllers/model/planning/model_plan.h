// The planner's entry point. plan_model() turns what the observer saw (a ModelWorld) into
// everything that one reconcile decides (a ModelPlan). It does no I/O, reads no clock and writes no
// text. The controller carries out the plan, and status/ derives the model's status from it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controllers/model/planning/endpoint_plan.h"
#include "controllers/model/planning/listing.h"
#include "controllers/model/state/trial_results.h"

namespace dynamod::controllers::model {

struct PlanOptions {
  // After this time, or normally after 5 seconds for a published model, a deletion stops waiting
  // for unloads. The controller records the pending unloads on their pods, and then removes the
  // finalizer. If one of those writes fails, the finalizer stays, except while discovery fails.
  Duration unload_give_up = std::chrono::minutes(5);
};

enum class FinalizerChange : std::uint8_t { kKeep, kAdd, kRemove };

// The pending unloads of one pod: the adapter names of a deleted model that it may still hold.
struct Debt {
  Text pod_name;
  Text pod_uid;
  std::vector<std::string> names;

  friend bool operator==(const Debt&, const Debt&) = default;
};

// The progress of a model's deletion.
struct Deletion {
  std::vector<Debt> debts = {};  // Ordered by pod name.
  bool is_over = false;          // The finalizer can be removed.
  bool gave_up = false;          // The time limit has passed before the cleanup was confirmed.
};

// The resolves and trial loads to request from agents, and the time of the next reconcile. The
// parts of the planner only add to it.
struct Agenda {
  std::vector<ResolveCall> resolves = {};
  std::vector<Track> resolutions = {};  // The resolver forgets the model's other tracks.
  // No worker can load the files that are proposed in place of the canary, for this cause.
  std::optional<Failure> canary_refusal = {};
  bool wants_look = false;  // The follower must list the source now.
  std::vector<TrialPlan> trials = {};
  std::optional<SteadyTime> recheck_at = {};  // The earliest deadline that no event will announce.
};

// The decisions of one reconcile. It has references into its ModelWorld, which must outlive it.
//
// The controller carries it out in this order, and a failed write ends the reconcile:
//   1. It starts the agenda's calls.
//   2. It records a replaced version (history_recorder.h).
//   3. It writes the annotations and adds the finalizer, unless the object has changed meanwhile.
//   4. It queues the actions.
//   5. It writes the status or schedules that write. At the end of a deletion, it instead records
//      the pending unloads on the pods and removes the finalizer. The status write leaves
//      `status.weights` alone, because another reconciler writes that field.
//   6. It records the events. They wait for a scheduled status only if changes_health() is true.
struct ModelPlan {
  Goal goal = {};
  Agenda agenda = {};
  std::vector<EndpointPlan> endpoints = {};
  // The controller must store the annotations and add the finalizer before it starts any of the
  // actions, so that a restarted operator knows what to clean up. The agenda's resolves and trial
  // loads do not wait for that write. An empty optional means no write.
  std::optional<Applied> write_applied = {};
  std::optional<HistoryRecord> write_history = {};
  std::optional<std::vector<kinds::SeenFiles>> write_seen = {};
  std::optional<kinds::PastSource> replaced = {};  // It enters the history before those writes.
  FinalizerChange finalizer = FinalizerChange::kKeep;
  std::vector<Operation> actions = {};
  bool awaits_witness = false;  // A load is blocked by Blocker::kStatusWrite.
  bool awaits_status = false;   // An unload or reload is blocked by Blocker::kHandoverStatus.

  UpdateTrial update = {};
  Listing listing = {};
  // True if every reachable worker that should hold the wanted version does, and at least one
  // exists. An OnDemand model without kept copies only has to be resolved and to pass its trial.
  bool is_rolled_out = false;
  std::optional<kinds::AcceptedVersion> accepted = {};  // The next value of status.accepted.
  CanaryResult canary = {};
  CheckResult check = {};
  Deletion deletion = {};
};

// Plans one reconcile. The result depends only on the arguments. Deletion, suspension and failed
// calls are cases of the plan, so planning itself cannot fail.
[[nodiscard]] ModelPlan plan_model(const ModelWorld& world, PlanTime now,
                                   const PlanOptions& options = {});
ModelPlan plan_model(ModelWorld&& world, PlanTime now, const PlanOptions& options = {}) = delete;

}  // namespace dynamod::controllers::model
