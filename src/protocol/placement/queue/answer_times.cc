#include "protocol/placement/queue/answer_times.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "base/seconds.h"

namespace dynamod::placement {

namespace {

constexpr double kAnswersRemembered = 8;
constexpr double kAnswerSecondsMin = 0.001;
constexpr double kAnswerSecondsMax = 86'400;
constexpr double kAssumedSecondsPerToken = 0.02;
constexpr double kAssumedSecondsWithoutLimit = 2;

Duration answer_time(double unit_seconds, std::uint32_t tokens_max) {
  const double seconds = std::min(unit_seconds * std::max(tokens_max, 1U), kAnswerSecondsMax);
  return std::chrono::round<Duration>(std::chrono::duration<double>(seconds));
}

}  // namespace

void AnswerTimes::note(std::uint32_t tokens_max, Duration took) {
  std::optional<double>& mean = tokens_max > 0 ? per_token_ : without_limit_;
  const double sample =
      std::log(std::max(to_seconds(took), kAnswerSecondsMin) / std::max(tokens_max, 1U));
  mean = mean ? *mean + ((sample - *mean) / kAnswersRemembered) : sample;
}

std::optional<Duration> AnswerTimes::expected(std::uint32_t tokens_max) const {
  const std::optional<double>& mean = tokens_max > 0 ? per_token_ : without_limit_;
  if (!mean) return std::nullopt;
  return answer_time(std::exp(*mean), tokens_max);
}

Duration AnswerTimes::assumed(std::uint32_t tokens_max) {
  return answer_time(tokens_max > 0 ? kAssumedSecondsPerToken : kAssumedSecondsWithoutLimit,
                     tokens_max);
}

}  // namespace dynamod::placement
