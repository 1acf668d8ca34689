// Escapes the C0 and C1 control characters, and those that reverse the direction of text.
#include "ui/terminal_text.h"

#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/text/utf8.h"

namespace dynamod::ui {

namespace {

std::string escape_controls(std::string_view text, std::u32string_view kept,
                            std::string_view prefix = "\\x") {
  const std::string valid = base::replace_invalid_utf8(text);
  std::string safe;
  for (std::string_view rest = valid; !rest.empty();) {
    const auto [value, length] = base::first_code_point(rest);
    const bool is_control = value < 0x20 || (value >= 0x7f && value < 0xa0);
    if (is_control && !kept.contains(value)) {
      safe += fmt::format("{}{:02x}", prefix, static_cast<unsigned>(value));
    } else if ((value >= 0x202a && value <= 0x202e) || (value >= 0x2066 && value <= 0x2069)) {
      safe += fmt::format("\\u{:04x}", static_cast<unsigned>(value));
    } else {
      safe += rest.substr(0, length);
    }
    rest.remove_prefix(length);
  }
  return safe;
}

}  // namespace

std::string terminal_text(std::string_view text) {
  return escape_controls(text, U"\n\t");
}

std::string terminal_line(std::string_view text) {
  return escape_controls(text, U"");
}

std::string terminal_json(std::string_view text) {
  return escape_controls(text, U"\n", "\\u00");
}

std::string wrapped(const std::string& start, const std::string& text, std::size_t columns) {
  std::string lines;
  std::string line = start;
  for (const auto part : std::views::split(text, ' ')) {
    const std::string_view word(part.begin(), part.end());
    if (line.size() > start.size() && line.size() + word.size() >= columns)
      lines += std::exchange(line, std::string(start.size(), ' ')) + "\n";
    line.append(line.size() > start.size() ? " " : "").append(word);
  }
  return lines + line + "\n";
}

}  // namespace dynamod::ui
