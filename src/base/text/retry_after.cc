// A date is compared with the server's own clock, because ours may differ.
#include "base/text/retry_after.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include <fmt/format.h>

#include "base/text/timestamp.h"

namespace dynamod::base {

namespace {

// "Fri, 02 Jan 2026 03:04:05 GMT"
std::optional<WallTime> parse_http_date(std::string_view text) {
  constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
  constexpr std::size_t kSize = 29;
  if (text.size() != kSize) return std::nullopt;
  const auto month = kMonths.find(text.substr(8, 3));
  if (month == std::string_view::npos) return std::nullopt;
  const auto time = parse_time(fmt::format("{}-{:02}-{}T{}Z", text.substr(12, 4), (month / 3) + 1,
                                           text.substr(5, 2), text.substr(17, 8)));
  return time ? std::optional(*time) : std::nullopt;
}

}  // namespace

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
