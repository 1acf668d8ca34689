// Reads the list of policies and their parameters, in any order, and skips what it does not know.
#include "adapter/sources/rate_limit.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr std::uint64_t kResetSecondsMax = 86'400;

// Removes and returns the text up to the first `separator` that is outside of quotes.
std::string_view take_member(std::string_view& text, char separator) {
  bool is_quoted = false;
  std::size_t end = 0;
  for (; end < text.size() && (is_quoted || text[end] != separator); ++end) {
    if (text[end] == '"') is_quoted = !is_quoted;
    if (text[end] == '\\' && is_quoted) ++end;
  }
  const std::string_view member = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return member;
}

std::optional<std::uint64_t> policy_parameter(std::string_view policy, std::string_view name) {
  while (!policy.empty()) {
    std::string_view parameter = take_member(policy, ';');
    if (base::trimmed(take_member(parameter, '=')) != name) continue;
    const std::string_view digits = base::trimmed(parameter);
    std::uint64_t value = 0;
    const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (parsed.ec == std::errc{}) return value;
    if (parsed.ec == std::errc::result_out_of_range) return kResetSecondsMax;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::chrono::seconds> rate_limit_reset(std::string_view header) {
  std::optional<std::chrono::seconds> longest;
  while (!header.empty()) {
    const std::string_view policy = take_member(header, ',');
    const auto reset = policy_parameter(policy, "t");
    if (!reset || policy_parameter(policy, "r") != 0U) continue;
    const std::chrono::seconds wait(std::min(*reset, kResetSecondsMax));
    if (!longest || wait > *longest) longest = wait;
  }
  return longest;
}

}  // namespace dynamod::adapter
