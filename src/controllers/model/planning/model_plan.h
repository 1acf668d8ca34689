// Everything that one reconcile decides about a model. Pure: no I/O, no clock, no log, no text.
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
  // After this time a deleted model goes, and its pods record what is still to be unloaded.
  Duration unload_give_up = std::chrono::minutes(5);
};

enum class FinalizerChange : std::uint8_t { kKeep, kAdd, kRemove };

// The names of a deleted model that a pod may still hold.
struct Debt {
  Text pod_name;
  Text pod_uid;
  std::vector<std::string> names;

  friend bool operator==(const Debt&, const Debt&) = default;
};

struct Deletion {
  std::vector<Debt> debts = {};  // by pod name
  bool is_over = false;
  bool gave_up = false;  // it is over although debts or revocations remain
};

// Calls to agents other than those for kept copies. The parts of the planner only add to it.
struct Agenda {
  std::vector<ResolveCall> resolves = {};
  std::vector<TrialPlan> trials = {};
  std::optional<SteadyTime> recheck_at = {};  // no event announces what is due then
};

// It refers to the world from which it was made.
struct ModelPlan : Goal, Agenda {
  std::vector<EndpointPlan> endpoints = {};
  // The annotations and the finalizer are on the object before any of the actions starts.
  std::optional<Applied> write_applied = {};
  std::optional<HistoryRecord> write_history = {};
  FinalizerChange finalizer = FinalizerChange::kKeep;
  std::vector<Operation> actions = {};
  bool awaits_witness = false;  // a load waits for a status write: Blocker::kStatusWrite
  bool awaits_status = false;   // an unload or a reload does: Blocker::kHandoverStatus

  UpdateTrial update = {};
  Listing listing = {};
  // Every worker that answers and should hold the wanted version does, and there is one. An
  // OnDemand model without kept copies is resolved, and has passed its trial.
  bool is_rolled_out = false;
  std::optional<kinds::AcceptedVersion> accepted = {};  // of the next status
  CanaryResult canary = {};
  CheckResult check = {};
  Deletion deletion = {};
};

[[nodiscard]] ModelPlan plan_model(const ModelWorld& world, PlanTime now,
                                   const PlanOptions& options = {});
ModelPlan plan_model(ModelWorld&& world, PlanTime now, const PlanOptions& options = {}) = delete;

}  // namespace dynamod::controllers::model
