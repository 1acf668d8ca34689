// ASCII letters, digits and blanks, whatever the locale is: names, headers and numbers of protocols
// are made of them.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::base {

[[nodiscard]] constexpr bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

[[nodiscard]] constexpr bool is_alphanumeric(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || is_digit(c);
}

// "Content-Type" becomes "content-type"; what is no ASCII letter stays.
[[nodiscard]] constexpr std::string lower(std::string_view text) {
  std::string out(text);
  for (char& c : out)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return out;
}

// Without the spaces, tabs and ends of lines around it.
[[nodiscard]] constexpr std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kBlank = " \t\n\v\f\r";
  const auto start = text.find_first_not_of(kBlank);
  if (start == std::string_view::npos) return {};
  return text.substr(start, text.find_last_not_of(kBlank) - start + 1);
}

}  // namespace dynamod::base

namespace dynamod {
using namespace base;  // NOLINT(google-build-using-namespace): as base/result.h has it
}  // namespace dynamod
