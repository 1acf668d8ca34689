// A date is compared with the server's own clock, because ours may differ.
#include "base/text/retry_after.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "base/text/http_date.h"

namespace dynamod::base {

std::optional<Duration> read_retry_after(std::string_view value, std::string_view date) {
  using std::chrono::seconds;
  constexpr std::uint64_t kSecondsMax = 86'400;
  std::uint64_t count = 0;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), count);
  if (error == std::errc() && end == value.data() + value.size())
    return seconds(std::min(count, kSecondsMax));
  const auto until = parse_http_date(value);
  const auto now = parse_http_date(date);
  if (!until || !now) return std::nullopt;
  // In nanoseconds, the difference of two distant dates would overflow.
  const seconds wait = std::chrono::floor<seconds>(*until) - std::chrono::floor<seconds>(*now);
  return std::clamp(wait, seconds(0), seconds(kSecondsMax));
}

}  // namespace dynamod::base
