// The grammar of semver.org, by hand: RE2 would cost more to start than this.
#include "kinds/graph/runtime_version.h"

#include <algorithm>
#include <cstdint>

#include "base/text/ascii.h"

namespace dynamod::kinds {

namespace {

bool is_number(std::string_view text) {
  const bool leading_zero = text.size() > 1 && text[0] == '0';
  return !text.empty() && !leading_zero && std::ranges::all_of(text, is_digit);
}

bool is_identifier(std::string_view text) {
  return !text.empty() &&
         std::ranges::all_of(text, [](char c) { return is_alphanumeric(c) || c == '-'; });
}

// Takes the text up to `mark` off `rest`, and the mark.
std::string_view take_until(std::string_view& rest, char mark) {
  const std::string_view part = rest.substr(0, rest.find(mark));
  rest.remove_prefix(std::min(rest.size(), part.size() + 1));
  return part;
}

enum class Numbers : std::uint8_t { kAny, kCanonical };

// "rc.1": identifiers between dots; numbers among them without leading zeros where that is asked.
bool are_identifiers(std::string_view text, Numbers numbers) {
  while (true) {
    const bool last = !text.contains('.');
    const std::string_view part = take_until(text, '.');
    const bool all_digits = std::ranges::all_of(part, is_digit);
    if (!is_identifier(part)) return false;
    if (numbers == Numbers::kCanonical && all_digits && !is_number(part)) return false;
    if (last) return true;
  }
}

std::string_view core_of(std::string_view version) {
  return version.substr(0, version.find_first_of("-+"));
}

}  // namespace

bool is_semantic_version(std::string_view text) {
  const std::string_view core = core_of(text);
  std::string_view rest = core;
  for (int i = 0; i < 3; ++i)
    if (!is_number(take_until(rest, '.'))) return false;
  if (std::ranges::count(core, '.') != 2) return false;

  std::string_view tail = text.substr(core.size());
  const std::size_t plus = tail.find('+');
  if (plus != std::string_view::npos && !are_identifiers(tail.substr(plus + 1), Numbers::kAny))
    return false;
  tail = tail.substr(0, plus);
  return tail.empty() || are_identifiers(tail.substr(1), Numbers::kCanonical);
}

}  // namespace dynamod::kinds
