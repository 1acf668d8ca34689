// The plan for a model's copies on one worker, and the four pure steps that make it. A copy is an
// adapter that is loaded on one worker under one name.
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

// What a reconcile works towards. It is the same for all workers of the model.
struct Goal {
  Mode mode = Mode::kActive;
  Versions versions = {};
  // The hash of the source that a rollout replaces, or "" if that source is unknown. It is set for
  // as long as a listed copy may come from another source than the wanted one.
  std::optional<std::string> from = {};
  bool handles_request = false;  // This reconcile acts on dynamod.dev/reconcile or on a retry.
};

// Which version a worker lists under the model's name.
enum class Loaded : std::uint8_t {
  kNo,
  kWanted,  // The copy has the wanted source, content and integrity.
  kOther,   // The copy has another version, or an unknown one.
};

// What inspect() found on a worker. The states before kBusy rule out a load of the wanted version.
// A copy's terms (CopyTerms) are what a load sends besides the name and the source.
enum class CopyState : std::uint8_t {
  kUnexamined,  // The name is a former one, or the model's mode loads nothing.
  kPodNotReady,
  kNoContact,
  kNotListedYet,
  kAgentRequired,        // The worker cannot enforce what the version requires.
  kLeftoverCollision,    // Dynamo confuses the name with one that a deleted model left behind.
  kFormerNameCollision,  // Dynamo confuses the name with a former name of this model.
  kIdCollision,          // Another listed name has the same lora_id in Dynamo.
  kBusy,                 // An operation is queued or running.
  kSuperseded,           // An obsolete load is pending, which the wanted load would cancel.
  kMissing,
  kOutdated,
  kContradicted,  // The agent confirmed the load, but reports other terms.
  kOtherTerms,    // The agent has the wanted version, but under outdated terms.
  kCurrent,
};

// What a worker should hold. kKeep leaves it with whatever it has.
enum class Desired : std::uint8_t { kKeep, kWanted, kLastGood, kNothing };

// The call that a copy needs. kAmend changes only the terms of a loaded copy, and kRestore loads
// the last good version.
enum class Step : std::uint8_t { kNone, kLoad, kReload, kAmend, kRestore, kUnload };

// Why a call that is needed must not be sent yet.
enum class Blocker : std::uint8_t {
  kNone,
  kHalted,          // The model is suspended, or the policy denies its source.
  kUnresolved,      // No agent has resolved the source, or found the wanted digest.
  kStatusWrite,     // The stored status must first record that a load may run; see witness.h.
  kBackoff,         // The last call failed, and its retry is not due.
  kHandover,        // Clients cannot reach the copies that replace this one yet.
  kHandoverStatus,  // The stored status does not show those replacements as ready yet.
  kRollout,         // Other workers are updated first, or the update has failed on one.
  kFirstCopy,       // Another worker reads the source, and this one will copy from it.
};

// The plan for one adapter name on one worker. The ModelWorld must outlive it.
struct CopyPlan {
  const WorkerView& worker;
  const std::string& name;
  const AdapterView& adapter;
  CopyState state = CopyState::kUnexamined;
  Desired desired = Desired::kKeep;
  Blocker blocker = Blocker::kNone;
  std::optional<SteadyTime> recheck_at = {};

  // Returns the call that leads from `state` to `desired`, even if it is blocked.
  [[nodiscard]] Step step() const;

  [[nodiscard]] Step due() const { return blocker == Blocker::kNone ? step() : Step::kNone; }

  [[nodiscard]] bool needs_load() const {
    return needs_first_load() || state == CopyState::kOutdated || state == CopyState::kContradicted;
  }

  [[nodiscard]] bool needs_first_load() const {
    return state == CopyState::kSuperseded || state == CopyState::kMissing;
  }

  [[nodiscard]] bool has_wanted_version() const {
    return state == CopyState::kOtherTerms || state == CopyState::kCurrent;
  }

  [[nodiscard]] bool is_leaving() const {
    return desired == Desired::kNothing && worker.callable && blocker != Blocker::kHandover &&
           blocker != Blocker::kHandoverStatus;
  }
};

// The plan for one worker. The base class describes the copy under spec.modelName, and `former`
// describes those under the names that the model had before a rename.
struct EndpointPlan : CopyPlan {
  const EndpointView& view;
  std::vector<CopyPlan> former = {};
  Loaded loaded = Loaded::kNo;
  const FailedOperation* last_failed = nullptr;  // The next load waits for this call's retry time.
  const Failure* failure = nullptr;  // Why the wanted version fails. It stays set during a retry.
  // If this is a prefill worker without LoRA support, the sibling that serves the adapter for it.
  const WorkerView* covered_by = nullptr;
  bool needs_last_good = false;
  // A failed load of the last good version whose retry is not due yet.
  const FailedOperation* failed_fallback = nullptr;

  [[nodiscard]] bool has_failed() const {
    return failure != nullptr || state == CopyState::kContradicted;
  }

  [[nodiscard]] bool is_in_rollout() const { return view.should_hold && worker.is_reachable(); }

  // The next three functions treat a copy that is being unloaded as already gone.
  [[nodiscard]] bool is_covered() const { return covered_by != nullptr && !is_leaving(); }

  [[nodiscard]] Loaded remaining() const { return is_leaving() ? Loaded::kNo : loaded; }

  [[nodiscard]] bool is_ready() const {
    return has_wanted_version() && worker.pod_ready && !is_leaving();
  }
};

// Returns one plan for each of world.endpoints, in the same order, with what the worker holds and
// how its last load of the wanted version ended.
[[nodiscard]] std::vector<EndpointPlan> inspect(const ModelWorld& world, const Goal& goal);
// Decides what each worker should hold under each of the model's names. If an update fails, workers
// that hold nothing get the last good version, so that the model keeps serving. So does one worker
// of each role or graph that has only the new version, which gateways do not use yet. During any
// update, an empty worker that is not a spare first loads the last good version if a peer has it.
void desire(const ModelWorld& world, const Goal& goal, std::span<EndpointPlan> endpoints,
            SteadyTime now);
// Blocks each call that has to wait, and sets `recheck_at` if time alone can end the wait.
// `is_rolling_out` means that the next annotation has Applied::from, so copies may come from a
// previous source. That annotation already tells a restarted operator to expect loads, so a load of
// the wanted version then gets kStatusWrite only on a pod that a placed model's status omits.
//
// Outside a rollout, a load gets kStatusWrite if the stored status shows the same container as
// Loaded or Unloading, or if it omits the pod. An omitted pod is no obstacle before the first
// status, or for an All model with at least kLargeStatusEndpoints. The controller writes the status
// as soon as it is not premature (status/status_pacing.h), and then reconciles again at once, which
// sends the load.
//
// A rollout normally reloads a quarter of the workers at a time, and at least one. It waits for
// loads on empty workers, and pauses while the new version fails on any worker. If no agent has the
// version yet, one reads the source, and those that can copy from it wait for up to 5 minutes.
// They do not wait for a `file:` source, or once a load has failed. A published model that is
// replaced in place updates all workers at once, unless it keeps copies in several roles or graphs.
// A placed model whose workers cannot hold two versions reloads one worker at a time, because it
// has only one spare copy.
void pace(const ModelWorld& world, const Goal& goal, bool is_rolling_out,
          std::span<EndpointPlan> endpoints, PlanTime now);
// Returns one operation for each copy that needs a call and is not blocked. A load names the peers
// that already have its files.
[[nodiscard]] std::vector<Operation> diff(const ModelWorld& world, const Goal& goal,
                                          std::span<const EndpointPlan> endpoints);

}  // namespace dynamod::controllers::model
