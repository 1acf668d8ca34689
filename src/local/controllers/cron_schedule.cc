// Five fields, each a set of numbers.
#include "local/controllers/cron_schedule.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <vector>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::controllers::builtin {

namespace {

using std::chrono::days;
using std::chrono::floor;
using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr int kDaysMax = 5 * 366;  // a 29 February comes within

constexpr std::string_view kMonths[] = {"jan", "feb", "mar", "apr", "may", "jun",
                                        "jul", "aug", "sep", "oct", "nov", "dec"};
constexpr std::string_view kWeekdays[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};

struct Range {
  std::string_view name;
  unsigned min;
  unsigned max;
  std::span<const std::string_view> words = {};  // of min, min + 1, ...
};

constexpr Range kRanges[] = {{"minute", 0, 59},
                             {"hour", 0, 23},
                             {"day of the month", 1, 31},
                             {"month", 1, 12, kMonths},
                             {"day of the week", 0, 6, kWeekdays}};

struct Shorthand {
  std::string_view name;
  std::string_view schedule;
};

constexpr Shorthand kShorthands[] = {{"@yearly", "0 0 1 1 *"},  {"@annually", "0 0 1 1 *"},
                                     {"@monthly", "0 0 1 * *"}, {"@weekly", "0 0 * * 0"},
                                     {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
                                     {"@hourly", "0 * * * *"}};

std::vector<std::string_view> split(std::string_view text, char between) {
  std::vector<std::string_view> parts;
  for (;;) {
    const std::size_t end = text.find(between);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

std::optional<unsigned> read_number(std::string_view text) {
  unsigned number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<unsigned> read_value(std::string_view text, const Range& range) {
  const auto word = std::ranges::find(range.words, lower(text));
  if (word != range.words.end()) return range.min + unsigned(word - range.words.begin());
  return read_number(text);
}

// "1h30m", "90s"
std::optional<Duration> read_length(std::string_view text) {
  Duration length{};
  while (!text.empty()) {
    const std::size_t digits = text.find_first_not_of("0123456789");
    if (digits == std::string_view::npos) return std::nullopt;
    const auto number = read_number(text.substr(0, digits));
    const char unit = text[digits];
    if (!number || (unit != 'h' && unit != 'm' && unit != 's')) return std::nullopt;
    const Duration one = unit == 'h' ? Duration(hours(1)) : unit == 'm' ? minutes(1) : seconds(1);
    length += *number * one;
    text.remove_prefix(digits + 1);
  }
  return length;
}

}  // namespace

struct CronParser {
  // "*", "5", "1-5", "*/2", "8-18/2", "10/5" (from 10 on)
  static Result<> add_part(CronSchedule::Field& field, std::string_view text, const Range& range) {
    const auto wrong = [&] {
      return fail(Error::Kind::kInvalid, fmt::format("\"{}\" is no {}: it goes from {} to {}", text,
                                                     range.name, range.min, range.max));
    };
    const std::vector<std::string_view> parts = split(text, '/');
    const std::vector<std::string_view> ends = split(parts.front(), '-');
    if (parts.size() > 2 || ends.size() > 2) return wrong();
    const bool all = parts.front() == "*" || parts.front() == "?";
    const auto first = all ? range.min : read_value(ends.front(), range);
    auto last = all ? range.max : read_value(ends.back(), range);
    if (parts.size() == 2 && ends.size() == 1) last = range.max;
    const auto step = parts.size() == 2 ? read_number(parts.back()) : 1U;
    if (!first || !last || !step || *step == 0) return wrong();
    if (*first < range.min || *last > range.max || *first > *last) return wrong();
    for (unsigned value = *first; value <= *last; value += *step) field.values.set(value);
    field.any = field.any || (all && *step == 1);
    return {};
  }

  static Result<CronSchedule> parse(std::string_view text) {
    CronSchedule schedule;
    CronSchedule::Field* const fields[] = {&schedule.minutes_, &schedule.hours_, &schedule.days_,
                                           &schedule.months_, &schedule.weekdays_};
    std::vector<std::string_view> words = split(text, ' ');
    std::erase(words, "");
    if (words.size() != std::size(kRanges))
      return fail(
          Error::Kind::kInvalid,
          fmt::format("\"{}\" is no schedule: it needs minute, hour, day of the month, month "
                      "and day of the week, such as \"0 * * * *\"",
                      text));
    for (std::size_t i = 0; i < words.size(); ++i)
      for (const std::string_view part : split(words[i], ','))
        CHECK_OK(add_part(*fields[i], part, kRanges[i]));
    return schedule;
  }
};

Result<CronSchedule> CronSchedule::parse(std::string_view text) {
  constexpr std::string_view kEvery = "@every ";
  if (text.starts_with(kEvery)) {
    const auto length = read_length(text.substr(kEvery.size()));
    if (!length || *length < seconds(1))
      return fail(Error::Kind::kInvalid,
                  fmt::format("\"{}\" is no schedule: write for example \"@every 1h30m\"", text));
    CronSchedule schedule;
    schedule.every_ = *length;
    return schedule;
  }
  const auto* const known = std::ranges::find(kShorthands, text, &Shorthand::name);
  return CronParser::parse(known == std::end(kShorthands) ? text : known->schedule);
}

// Where both say which days, either will do; a "*" leaves it to the other.
bool CronSchedule::is_due_on(std::chrono::sys_days day) const {
  const std::chrono::year_month_day date(day);
  if (!months_.values.test(unsigned(date.month()))) return false;
  const bool by_date = days_.values.test(unsigned(date.day()));
  const bool by_weekday = weekdays_.values.test(std::chrono::weekday(day).c_encoding());
  return days_.any || weekdays_.any ? by_date && by_weekday : by_date || by_weekday;
}

std::optional<WallTime> CronSchedule::next(WallTime time) const {
  if (every_) return floor<seconds>(time) + *every_;
  const auto earliest = floor<minutes>(time) + minutes(1);
  const auto today = floor<days>(earliest);
  for (int ahead = 0; ahead < kDaysMax; ++ahead) {
    const auto day = today + days(ahead);
    if (!is_due_on(day)) continue;
    for (unsigned hour = 0; hour < 24; ++hour) {
      if (!hours_.values.test(hour) || day + hours(hour + 1) <= earliest) continue;
      for (unsigned minute = 0; minute < 60; ++minute) {
        const auto due = day + hours(hour) + minutes(minute);
        if (minutes_.values.test(minute) && due >= earliest) return due;
      }
    }
  }
  return std::nullopt;
}

}  // namespace dynamod::controllers::builtin
