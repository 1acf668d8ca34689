// The plan for a model's copies on one worker, and the steps that make it. Pure.
//
//   inspect()   what the worker holds         sets `state`, `loaded` and the failure
//   desire()    what it should hold           sets `desired`
//   pace()      why a call has to wait        sets `blocker`
//   diff()      the calls that are due
//
// No step changes what an earlier one has set. status/endpoint_status.cc makes the text.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "controllers/model/state/versions.h"
#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

struct PlanTime {
  SteadyTime steady{};
  WallTime wall{};
};

// Makes `recheck_at` no later than `when`.
inline void wake_at(std::optional<SteadyTime>& recheck_at, std::optional<SteadyTime> when) {
  if (when && (!recheck_at || *when < *recheck_at)) recheck_at = when;
}

// What a reconcile works towards.
struct Goal {
  Mode mode = Mode::kActive;
  Versions versions = {};
  std::optional<std::string> from = {};  // set while listed copies may be of another source
  bool handles_request = false;          // it completes a pending dynamod.dev/reconcile
};

enum class Loaded : std::uint8_t {
  kNo,
  kWanted,  // of the wanted source, revision and integrity
  kOther,   // of another source, or of an unknown one
};

// In the order in which inspect() tests them, which comparisons rely on. A copy's terms are what a
// load says beside its source: the model's UID, the revision, `moves` and the fetch constraints.
enum class CopyState : std::uint8_t {
  kUnexamined,  // a former name, or a mode that loads nothing
  kPodNotReady,
  kNoContact,
  kNotListedYet,
  kAgentRequired,
  kLeftoverCollision,    // Dynamo confuses the name with one that a deleted model has left,
  kFormerNameCollision,  // with a former name of this model,
  kIdCollision,          // or with another listed one
  kBusy,                 // an operation is queued or running
  kSuperseded,           // the same, but the agent would cancel it for the wanted load
  kMissing,
  kOutdated,
  kContradicted,  // the agent confirmed the load, and reports other terms
  kOtherTerms,    // it is the wanted version, but the agent keeps it under outdated terms
  kCurrent,
};

enum class Desired : std::uint8_t { kKeep, kWanted, kLastGood, kNothing };

enum class Step : std::uint8_t { kNone, kLoad, kReload, kAmend, kRestore, kUnload };

enum class Blocker : std::uint8_t {
  kNone,
  kHalted,
  kUnresolved,      // the source's revision is not known
  kStatusWrite,     // the stored status must first record that a load may run; see witness.h
  kBackoff,         // after a failure
  kHandover,        // clients cannot reach the copies that replace this one yet
  kHandoverStatus,  // the same, and those copies wait for a status write
  kRollout,         // other workers are updated first, or the update has failed on one
  kFirstCopy,       // another worker reads the source, and this one will copy from it
};

// One adapter name on one worker. It refers to the world from which it was made.
struct CopyPlan {
  const WorkerView& worker;
  const std::string& name;
  const AdapterView& adapter;
  CopyState state = CopyState::kUnexamined;
  Desired desired = Desired::kKeep;
  Blocker blocker = Blocker::kNone;
  std::optional<SteadyTime> recheck_at = {};

  // The call that leads from `state` to `desired`.
  [[nodiscard]] Step step() const;

  [[nodiscard]] Step due() const { return blocker == Blocker::kNone ? step() : Step::kNone; }

  [[nodiscard]] bool needs_load() const {
    return state >= CopyState::kSuperseded && state <= CopyState::kContradicted;
  }

  [[nodiscard]] bool is_leaving() const {
    return desired == Desired::kNothing && worker.callable && blocker != Blocker::kHandover &&
           blocker != Blocker::kHandoverStatus;
  }
};

// The copy under spec.modelName, and those under the model's former names.
struct EndpointPlan : CopyPlan {
  const EndpointView& view;
  std::vector<CopyPlan> former = {};
  Loaded loaded = Loaded::kNo;
  const FailedOperation* last_failed = nullptr;  // the call after which a load backs off
  const Failure* failure = nullptr;        // why the wanted version fails; it stays during a retry
  const WorkerView* covered_by = nullptr;  // it serves for a prefill worker without LoRA
  bool needs_last_good = false;
  const FailedOperation* failed_fallback = nullptr;  // it keeps the last good version away

  [[nodiscard]] bool has_failed() const {
    return failure != nullptr || state == CopyState::kContradicted;
  }

  [[nodiscard]] bool is_in_rollout() const { return view.should_hold && worker.is_reachable(); }

  // These leave out a copy that is being unloaded.
  [[nodiscard]] bool is_covered() const { return covered_by != nullptr && !is_leaving(); }

  [[nodiscard]] Loaded remaining() const { return is_leaving() ? Loaded::kNo : loaded; }

  [[nodiscard]] bool is_ready() const {
    return state >= CopyState::kOtherTerms && worker.pod_ready && !is_leaving();
  }
};

// One plan for each of world.endpoints.
[[nodiscard]] std::vector<EndpointPlan> inspect(const ModelWorld& world, const Goal& goal);
void desire(const ModelWorld& world, const Goal& goal, std::span<EndpointPlan> endpoints,
            SteadyTime now);
// `is_rolling_out`: the annotation says that copies may be of a previous source (Applied::from).
void pace(const ModelWorld& world, const Goal& goal, bool is_rolling_out,
          std::span<EndpointPlan> endpoints, PlanTime now);
[[nodiscard]] std::vector<Operation> diff(const ModelWorld& world, const Goal& goal,
                                          std::span<const EndpointPlan> endpoints);

}  // namespace dynamod::controllers::model
