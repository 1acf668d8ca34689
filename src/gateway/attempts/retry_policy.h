// Decides from a request's failed attempts whether it may be sent again, and to which workers. It
// does no I/O and reads no clock.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "gateway/routing/attempt_result.h"
#include "gateway/workers/base_workers.h"

namespace dynamod::gateway {

// A request that crashes its worker must not go through the whole fleet.
inline constexpr unsigned kBrokenAttemptsMax = 3;
inline constexpr unsigned kDeathsMax = 2;
// After this many failed loads, the request may go only to workers that have loaded its version.
// One attempt that ends in kDeclined or kStillLoading has the same effect.
inline constexpr unsigned kFailedLoadsMax = 3;
// One agent may lag behind a rotation of keys, but a bad token is refused by all.
inline constexpr unsigned kDeniedAttemptsMax = 3;

// If no attempt succeeds, the client gets the last error of the highest rank. If a Limit ends the
// request, the gateway's own error replaces that one unless it is from a kBroken or kDied attempt.
// Errors are forgotten when the version changes, and a refusal for overload after a pause or
// another kind of failure.
enum class ErrorRank : std::uint8_t { kNone, kAgent, kEngine, kDeletion };

// Describes how one kind of failed attempt is reported, and how it restricts the next attempt.
struct ResultRule {
  std::string_view word;   // It is the `result` label in metrics.
  std::string_view cause;  // It follows the worker's name in an error message.
  ErrorRank rank;          // With kNone, there is no error to pass on.
  Standing worst;          // The next worker may have no worse standing.
};

// `result` must be a failure, for which is_final() is false.
[[nodiscard]] const ResultRule& rule_of(AttemptResult result);

// Counts the failures of one request. RetryBudget separately limits the retries of all requests.
class RetryPolicy {
 public:
  enum class Limit : std::uint8_t { kNone, kDenials, kBreaks, kDeaths };

  // Records a failed attempt. `result` must not be final.
  void note(AttemptResult result);
  // Forgets the failures that concerned the previous version. Those that count towards a Limit
  // stay.
  void note_new_version();

  // Allows workers of any standing again, because those that refused may have gone during the
  // pause.
  void note_pause();

  // Returns the limit that ends the request, or kNone if it may continue.
  [[nodiscard]] Limit reached_limit() const;

  // Returns true if an agent knows the model as deleted. No other worker is asked for this version.
  [[nodiscard]] bool is_revoked() const { return count(AttemptResult::kRevoked) > 0; }

  [[nodiscard]] bool has_missed_load() const {
    return count(AttemptResult::kLoadFailed) + count(AttemptResult::kStillLoading) > 0;
  }

  // Returns true if the request should be held although it has an error to pass on. It waits for
  // the retry budget only after kDied. It waits for a worker if one was unreachable or refused it
  // since the last pause, and may yet succeed where another has broken or failed to load.
  [[nodiscard]] bool waits_despite_error(Shortage shortage) const;
  // Returns the restrictions on the next attempt. The caller adds what it knows of the request.
  [[nodiscard]] WorkerQuery query() const;

 private:
  [[nodiscard]] unsigned count(AttemptResult result) const {
    return counts_.at(static_cast<std::size_t>(result));
  }

  [[nodiscard]] unsigned breaks() const {
    return count(AttemptResult::kBroken) + count(AttemptResult::kDied);
  }

  std::array<unsigned, kFailedResults> counts_ = {};
  Standing worst_ = Standing::kSuspect;
  bool was_refused_ = false;  // An attempt was unsent or refused since the last pause.
  Charge charge_ = Charge::kNewRequest;
};

}  // namespace dynamod::gateway
