// What a plan concludes from the trial of each track.
#pragma once

#include <cstdint>
#include <optional>

#include "controllers/model/state/frontend_list.h"
#include "controllers/model/state/operation.h"
#include "kinds/model/canary.h"

namespace dynamod::controllers::model {

// The trial of an update of which the operator keeps no copy.
struct UpdateTrial {
  enum class State : std::uint8_t {
    kNone,  // it has passed, none is needed, or none is possible
    kPending,
    kFailed,
  };

  State state = State::kNone;
  std::optional<Failure> failure = {};  // set in kFailed, unless the loads have crashed engines
  SteadyTime since = {};
  Listing listing = {};

  [[nodiscard]] bool holds_back() const {
    return state == State::kPending || state == State::kFailed;
  }
};

// The check of the accepted version, after agents have listed failures of it.
struct CheckResult {
  enum class State : std::uint8_t {
    kPassing,           // The check passes, or there is no reason for one.
    kUnknown,           // the stored conditions hold until workers have answered
    kSomeLoadsFailing,  // only workers that have the files can serve it
    kLoadsFailing,
    kRequestsFailing,
  };

  State state = State::kPassing;
  Failure failure = {};      // set in the last three states
  bool is_answered = false;  // A worker has loaded it, or all that were asked cannot.
};

//   kNone --> kLoading --> kServing --> kPromoting --> kNone
//               |  ^          |
//               v  |          |  every worker that is asked fails
//             kFailed <-------+
//
// Removing spec.canary leads to kNone, and changing its source to kLoading. kRejected and
// kWaiting last as long as their cause. The state is derived in each reconcile and never stored.
enum class CanaryState : std::uint8_t {
  kNone,
  kRejected,  // the spec, the policy or the workers do not allow it; waiting does not help
  kWaiting,   // It awaits the stable version, a worker, a gateway, or the end of a suspension.
  kLoading,   // its source is resolved first
  kFailed,
  kServing,
  kPromoting,  // it keeps its share until the rollout of spec.source makes it the stable version
};

enum class CanaryCause : std::uint8_t {
  kNone,
  kSpec,       // see CanaryView::rejection
  kSameFiles,  // It has the stable version's URI, and no other content.
  kNoGateway,
  kOneVersionPerName,
  kNoStableVersion,
  kScaledToZero,
  kSuspended,
  kModelIdle,
  kNoWorker,
  kStoredFailure,  // a restarted operator has not tried it yet
  kPredecessor,    // spec.canary names the next one while this one is promoted
};

struct CanaryResult {
  CanaryState state = CanaryState::kNone;
  CanaryCause cause = CanaryCause::kNone;
  Text pod = {};                    // the pod that causes a rejection
  kinds::CanaryStatus status = {};  // it has a weight only in kServing and kPromoting
  std::optional<Failure> load_failure = {};
  std::optional<Failure> resolve_failure = {};
  bool is_active = false;    // it calls workers; otherwise its resolution can be discarded
  bool owes_answer = false;  // The outcome of CanaryView::request is not known yet.

  [[nodiscard]] bool is_ready() const {
    return (state == CanaryState::kServing || state == CanaryState::kPromoting) &&
           cause == CanaryCause::kNone;
  }
};

}  // namespace dynamod::controllers::model
