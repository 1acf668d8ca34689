// From a look at the world to what is to be done about a model. Pure: no I/O, no clock, no log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controllers/model/planning/judge.h"
#include "controllers/model/state/trial_results.h"
#include "controllers/model/state/versions.h"
#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

struct PlanOptions {
  Duration unload_give_up =
      std::chrono::minutes(5);  // after it a deleted object goes and leaves debts
};

struct PlanTime {
  SteadyTime steady{};
  WallTime wall{};
};

enum class FinalizerChange : std::uint8_t { kKeep, kAdd, kRemove };

// What a living pod still owes when its model goes: kept on the pod until it is paid.
struct Debt {
  Text pod_name;
  Text pod_uid;
  std::vector<std::string> names;

  friend bool operator==(const Debt&, const Debt&) = default;
};

// Where an update of the source stands.
struct Roll {
  std::size_t updated = 0;
  std::size_t total = 0;
  std::optional<std::string> paused;  // "<pod>: <reason>: <message>"
};

struct ModelPlan {
  // In the order they are carried out: the annotation and the finalizer are on the object before
  // any call is made.
  std::optional<Applied> write_applied;
  std::optional<HistoryRecord> write_history;
  FinalizerChange finalizer = FinalizerChange::kKeep;
  std::vector<Operation> actions;
  std::vector<Debt> debts;  // written before the finalizer is removed
  // Some load waits until the status that comes of this plan is stored: it is the witness for the
  // next process (witness.h). Then the next look sends it.
  bool awaits_witness = false;
  bool awaits_status = false;  // an unload or a reload waits until a new copy is in the status
  std::vector<ResolveCall> resolves;
  std::vector<TrialPlan> trials;
  bool handles_request = false;  // it completes a pending dynamod.dev/reconcile
  std::optional<SteadyTime> recheck_at;  // nothing else will wake us for what is then due

  Versions versions;
  std::optional<kinds::AcceptedVersion> accepted;  // of the next status
  UpdateTrial update;
  CheckResult check;
  CanaryResult canary;
  std::vector<Verdict> verdicts;  // one for each of world.endpoints
  std::optional<Roll> roll;
  bool is_rolled_out = false;  // see tracking.h
  std::vector<Text> unloading;  // pods that a deleted model is still on
  std::size_t never_reached = 0;  // silent pods that a deletion does not wait for
  bool gave_up = false;         // of a deletion: debts remain
  // The debts are from a look that may be old: one that cannot be written holds nothing up.
  bool debts_are_guessed = false;
};

// Makes the plan's recheck_at no later than `when`.
void wake_at(ModelPlan& plan, std::optional<SteadyTime> when);

[[nodiscard]] ModelPlan plan_model(const ModelWorld& world, PlanTime now,
                                   const PlanOptions& options = {});

}  // namespace dynamod::controllers::model
