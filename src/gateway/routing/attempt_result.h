// How one attempt of a request on a worker ends. attempts/retry_policy.h says what each result
// means for the request, and fleet_health.h what it means for the worker.
//
// The results are judged from outside the engine. If an engine answers with an error, passes its
// health check and only then exits, the attempt counts as broken or busy, and not as a death.
#pragma once

#include <cstddef>
#include <cstdint>

namespace dynamod::gateway {

enum class AttemptResult : std::uint8_t {
  // With the results of this group, the engine did not see the request.
  kUnsent,
  kRefused,       // another worker may take it
  kDenied,        // the agent refuses the gateway's token
  kDeclined,      // only a loaded copy can help: a full queue, or bad content
  kStillLoading,  // the hold ended before the load
  kRevoked,       // the model is deleted
  kLoadFailed,    // The load failed for a cause that may be this worker's.
  // With these three, the attempt failed before the first byte of output.
  kBusy,    // The status is 429, 503 or 529, and the answer is not a placement::Refusal.
  kBroken,  // The engine returned an error, and is still running.
  kDied,    // the engine or its agent may have ended, or stalled, while holding the request
  // With these three, the request ends and is not retried.
  kInconclusive,  // The request is invalid (most 4xx, but not 429), timed out, or was cancelled.
  kInterrupted,   // the answer broke off after its first byte
  kAnswered,      // The model produced output.
};

// The number of results that are not final.
inline constexpr std::size_t kFailedResults =
    static_cast<std::size_t>(AttemptResult::kInconclusive);

[[nodiscard]] constexpr bool is_final(AttemptResult result) {
  return result >= AttemptResult::kInconclusive;
}

[[nodiscard]] constexpr bool is_broken(AttemptResult result) {
  return result == AttemptResult::kBroken || result == AttemptResult::kDied;
}

// Returns true if the failure counts against the worker once another answers the same request.
[[nodiscard]] constexpr bool needs_verdict(AttemptResult result) {
  return is_broken(result) || result == AttemptResult::kLoadFailed;
}

}  // namespace dynamod::gateway
