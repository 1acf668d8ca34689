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
  std::string source = {};  // of a failure
  std::string revision = {};
  std::string digest = {};  // of a copy
  std::optional<lora::EndpointReason> failure = {};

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
    kRefused,   // by this worker, for now
    kFailed,    // it cannot be loaded there
    kNoOutput,  // it is loaded, and the engine fails its requests
  };

  State state = State::kUnknown;
  Failure failure = {};     // of the last three states
  std::string digest = {};  // of kLoaded
  SteadyTime loaded_at = {};
  Text incarnation = {};
  std::size_t attempt = 0;            // TrialPlan::attempt at the last call
  std::optional<SteadyTime> at = {};  // of the last call or failure; absent if a call is due
  unsigned failures = 0;              // in a row
  bool lacks_slot = false;            // of kRefused
  bool is_running = false;            // or queued

  [[nodiscard]] bool has_failed() const {
    return state == State::kFailed || state == State::kNoOutput;
  }
};

struct TrialProgress {
  ModelVersion version = {};
  std::map<Text, TrialCopy> copies = {};  // by pod UID
  std::optional<SteadyTime> since = {};   // empty before the first round
  std::size_t attempt = 0;                // see TrialPlan
  unsigned deaths = 0;                    // of engines, during the loads of that attempt
  SteadyTime gateway_seen_at = {};        // or when no worker could have reported one
};

struct TrialCall {
  const WorkerView* worker = nullptr;  // of the world
  PeerHints hints = {};
};

// A trial lasts for as long as each reconcile plans it with the same version.
struct TrialPlan {
  Track track = Track::kWanted;
  ModelVersion version = {};
  std::string name = {};    // the clients' name for the model
  std::size_t attempt = 0;  // a failure of another attempt no longer counts
  std::vector<TrialCall> calls = {};
  SteadyTime gateway_seen_at = {};
};

// Whether the answers of a trial of one version hold for the other.
[[nodiscard]] bool is_same_trial(const ModelVersion& a, const ModelVersion& b);

void record_call(TrialCopy& copy, const WorkerView& worker, std::size_t attempt, SteadyTime now);
void record_answer(TrialCopy& copy, Track track, const worker::EnsureOutcome& outcome,
                   SteadyTime now);

}  // namespace dynamod::controllers::model
