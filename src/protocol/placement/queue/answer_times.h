// Estimates how long an answer will take, from the answers before it and from its limit of tokens.
// Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "base/system/clock.h"

namespace dynamod::placement {

// Some clients state the exact length, some a generous limit, and some none. So this learns the
// time for each token that a limit allows, and separately the time of answers without a limit. The
// means are geometric, so that one long answer does not hide many short ones.
class AnswerTimes {
 public:
  // In both calls, `tokens_max` is 0 for a request without a limit.
  void note(std::uint32_t tokens_max, Duration took);
  // Returns nothing until an answer of that kind has been noted.
  [[nodiscard]] std::optional<Duration> expected(std::uint32_t tokens_max) const;
  // Returns the time to assume while there is no answer to go by.
  [[nodiscard]] static Duration assumed(std::uint32_t tokens_max);

 private:
  // Each is the mean logarithm of the seconds.
  std::optional<double> per_token_;
  std::optional<double> without_limit_;
};

}  // namespace dynamod::placement
