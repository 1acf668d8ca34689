// This does not use fmt's formats for times, because Clang cannot compile those of Debian 13.
#include "base/text/http_date.h"

#include <chrono>
#include <cstddef>

#include <fmt/format.h>

#include "base/text/timestamp.h"

namespace dynamod::base {

namespace {

constexpr std::string_view kWeekdays = "SunMonTueWedThuFriSat";
constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
constexpr std::size_t kNameSize = 3;

}  // namespace

std::string format_http_date(WallTime time) {
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  const unsigned weekday = std::chrono::weekday(day).c_encoding();
  const unsigned month = static_cast<unsigned>(date.month()) - 1;
  return fmt::format("{}, {:02} {} {:04} {:02}:{:02}:{:02} GMT",
                     kWeekdays.substr(weekday * kNameSize, kNameSize),
                     static_cast<unsigned>(date.day()),
                     kMonths.substr(month * kNameSize, kNameSize), static_cast<int>(date.year()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count());
}

std::optional<WallTime> parse_http_date(std::string_view text) {
  constexpr std::size_t kSize = 29;
  if (text.size() != kSize) return std::nullopt;
  const auto month = kMonths.find(text.substr(8, kNameSize));
  if (month == std::string_view::npos) return std::nullopt;
  const auto time =
      parse_time(fmt::format("{}-{:02}-{}T{}Z", text.substr(12, 4), (month / kNameSize) + 1,
                             text.substr(5, 2), text.substr(17, 8)));
  return time ? std::optional(*time) : std::nullopt;
}

}  // namespace dynamod::base
