// How one attempt of a request on a worker ends. attempts/retry_policy.h says what each result
// means for the request, and fleet_health.h what it means for the worker.
#pragma once

#include <cstddef>
#include <cstdint>

namespace dynamod::gateway {

enum class AttemptResult : std::uint8_t {
  // The engine did not see the request.
  kUnsent,
  kRefused,       // another worker may take it
  kDenied,        // the agent refuses the gateway's token
  kDeclined,      // only a loaded copy can help: a full queue, or bad content
  kStillLoading,  // the hold ended before the load
  kRevoked,       // the model is deleted
  kLoadFailed,    // for a cause that may be this worker's
  // It failed before the first byte.
  kBusy,
  kBroken,  // with an error, from an engine that lives on
  kDied,    // the engine or its agent may have ended, or stalled, while holding the request
  // The request ends with this attempt.
  kInconclusive,  // it says nothing about the engine: a 4xx, a timeout, or the client left
  kInterrupted,   // the answer broke off after its first byte
  kAnswered,      // with the model's output
};

// The results before kInconclusive.
inline constexpr std::size_t kFailedResults =
    static_cast<std::size_t>(AttemptResult::kInconclusive);

[[nodiscard]] constexpr bool is_final(AttemptResult result) {
  return result >= AttemptResult::kInconclusive;
}

[[nodiscard]] constexpr bool is_broken(AttemptResult result) {
  return result == AttemptResult::kBroken || result == AttemptResult::kDied;
}

// Whether it is the worker's fault if another worker answers the same request.
[[nodiscard]] constexpr bool needs_verdict(AttemptResult result) {
  return is_broken(result) || result == AttemptResult::kLoadFailed;
}

}  // namespace dynamod::gateway
