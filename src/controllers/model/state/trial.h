// A trial has agents load a version as a request would, and records their answers. It tests an
// update before it is accepted, a canary, and an accepted version whose requests fail. Pure.
//
// A restart loses this state. The next process starts from the status, and asks again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "controllers/model/state/version.h"
#include "controllers/model/state/worker_view.h"
#include "protocol/worker/ensure.h"

namespace dynamod::controllers::model {

// What an agent lists about a model beside its kept copy: a loaded copy, or a recent failure.
struct DemandReport {
  Text pod_uid = {};
  std::string source = {};
  std::string revision = {};
  std::string digest = {};  // set for a loaded copy
  std::optional<lora::EndpointReason> failure = {};
  bool is_past = false;  // It records a first load, and the copy may have been evicted since.

  friend bool operator==(const DemandReport&, const DemandReport&) = default;
};

// The digest of a loaded copy of this revision; "" if none is listed.
[[nodiscard]] std::string listed_digest(const std::vector<DemandReport>& reports,
                                        const std::string& revision);

// The trial on one incarnation of a worker.
struct TrialCopy {
  enum class State : std::uint8_t {
    kUnknown,  // no answer yet
    kLoading,
    kLoaded,    // it may have been evicted since, which must not change the status
    kRefused,   // This worker refuses it for now.
    kFailed,    // it cannot be loaded there
    kNoOutput,  // it is loaded, and the engine fails its requests
  };

  State state = State::kUnknown;
  Failure failure = {};     // set in kRefused, kFailed and kNoOutput
  std::string digest = {};  // set in kLoaded
  SteadyTime loaded_at = {};
  Text incarnation = {};
  std::size_t attempt = 0;            // TrialPlan::attempt at the last call
  std::optional<SteadyTime> at = {};  // when it was last called or failed; empty if a call is due
  unsigned failures = 0;              // counts consecutive failures
  bool lacks_slot = false;            // the worker refused because it has no room
  bool is_running = false;            // a call is queued or in flight

  [[nodiscard]] bool has_failed() const {
    return state == State::kFailed || state == State::kNoOutput;
  }
};

// What this process has learned in the trial of one version.
struct TrialProgress {
  ModelVersion version = {};
  std::map<Text, TrialCopy> copies = {};  // The key is the pod's UID.
  std::optional<SteadyTime> since = {};   // empty before the first round
  std::size_t attempt = 0;                // see TrialPlan
  unsigned deaths = 0;                    // how often an engine died during that attempt's loads
  // When a worker last reported a gateway, or no worker was able to report one.
  SteadyTime gateway_seen_at = {};
};

struct TrialCall {
  const WorkerView* worker = nullptr;  // points into the ModelWorld
  PeerHints hints = {};
};

// A trial lasts for as long as each reconcile plans it with the same version.
struct TrialPlan {
  Track track = Track::kWanted;
  ModelVersion version = {};
  std::string name = {};  // the clients' name for the model
  // This hash changes with each edit of the spec and each request in an annotation. Failures under
  // another value no longer count, so either action retries a failed trial.
  std::size_t attempt = 0;
  std::vector<TrialCall> calls = {};
  SteadyTime gateway_seen_at = {};
};

// Whether the answers of a trial of one version hold for the other. They still do when the trial
// has supplied the digest.
[[nodiscard]] bool is_same_trial(const ModelVersion& a, const ModelVersion& b);

// Marks a call as running. It first resets `copy` if the worker has restarted, or if `attempt` has
// changed and the copy is not loaded.
void record_call(TrialCopy& copy, const WorkerView& worker, std::size_t attempt, SteadyTime now);
// Ends the call with the agent's answer. A repeated failure keeps its first message, and a busy
// worker's refusal leaves a loaded copy loaded, so that neither causes a status write.
void record_answer(TrialCopy& copy, Track track, const worker::EnsureOutcome& outcome,
                   SteadyTime now);

}  // namespace dynamod::controllers::model
