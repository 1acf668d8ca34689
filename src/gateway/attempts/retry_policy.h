// What the results of a request's attempts allow it to do next. Pure.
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
inline constexpr unsigned kFailedLoadsMax = 3;
// One agent may lag behind a rotation of keys, but a bad token is refused by all.
inline constexpr unsigned kDeniedAttemptsMax = 3;

// If no attempt succeeds, the client gets the last error of the highest rank.
enum class ErrorRank : std::uint8_t { kNone, kAgent, kEngine, kDeletion };

struct ResultRule {
  std::string_view word;   // the `result` label
  std::string_view cause;  // follows the name of the worker
  ErrorRank rank;          // kNone: the request is held instead
  Standing worst;          // of the next attempt's worker
};

// `result` is not final.
[[nodiscard]] const ResultRule& rule_of(AttemptResult result);

class RetryPolicy {
 public:
  enum class Limit : std::uint8_t { kNone, kDenials, kBreaks, kDeaths };

  // `result` is not final.
  void note(AttemptResult result);
  // Forgets all but what counts towards a Limit.
  void note_new_version();

  // The workers that refused may have gone meanwhile.
  void note_pause();

  [[nodiscard]] Limit reached_limit() const;

  [[nodiscard]] bool is_revoked() const { return count(AttemptResult::kRevoked) > 0; }

  [[nodiscard]] bool has_missed_load() const {
    return count(AttemptResult::kLoadFailed) + count(AttemptResult::kStillLoading) > 0;
  }

  // Whether the request is held although it has an error to pass on.
  [[nodiscard]] bool waits_despite_error(Shortage shortage) const;
  // For the next attempt; without `tried` and `response_tag`.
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
  bool was_refused_ = false;  // since the last pause
  Charge charge_ = Charge::kNewRequest;
};

}  // namespace dynamod::gateway
