// Escapes the C0 and C1 control characters, and those that reverse the direction of text.
#include "ui/terminal_text.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <span>
#include <vector>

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

// These are the programs of the commands that dynamod prints. Its own may have a quoted path.
bool is_program(std::string_view word) {
  constexpr auto kPrograms =
      std::to_array<std::string_view>({"dynamod", "kubectl", "helm", "curl", "export", "$"});
  return std::ranges::count(kPrograms, word) > 0 || word.ends_with("/dynamod") ||
         word.starts_with("'/");
}

// An indented line may also set a variable for a command, or continue one.
bool is_command_line(std::string_view line) {
  const std::size_t start = std::min(line.find_first_not_of(' '), line.size());
  const std::string_view word = line.substr(start, line.find(' ', start) - start);
  return is_program(word) || (start > 0 && (word.starts_with("--") || word.contains('=')));
}

// A part of a line that is never broken.
struct Piece {
  std::string_view text;
  bool is_command = false;
};

std::vector<Piece> pieces_of(std::string_view line) {
  std::vector<Piece> pieces;
  for (std::size_t start = line.find_first_not_of(' '); start < line.size();) {
    std::size_t end = start;
    for (; end < line.size() && line[end] != ' '; ++end) {
      if (const std::size_t closing = line[end] == '`' ? line.find('`', end + 1) : end;
          closing != std::string_view::npos)
        end = closing;
    }
    const bool is_command = !pieces.empty() && pieces.back().text.ends_with(':') &&
                            is_program(line.substr(start, end - start));
    if (is_command) end = line.size();
    pieces.push_back({line.substr(start, end - start), is_command});
    start = line.find_first_not_of(' ', end);
  }
  return pieces;
}

std::string fill_lines(std::string_view start, std::span<const Piece> pieces, std::size_t columns) {
  const std::size_t margin = text_width(start);
  std::string text(start);
  std::size_t used = margin;
  for (const Piece& piece : pieces) {
    const std::size_t width = text_width(piece.text);
    // A command that fits on no line stays beside its label.
    const bool gains_nothing = piece.is_command && margin + width > columns;
    if (used > margin && used + width >= columns && !gains_nothing) {
      text.append("\n").append(margin, ' ');
      used = margin;
    } else if (used > margin) {
      text += ' ';
      ++used;
    }
    text += piece.text;
    used += width;
  }
  return text;
}

std::string wrapped_line(std::string_view line, std::size_t columns) {
  if (text_width(line) <= columns || is_command_line(line)) return std::string(line);
  const std::vector<Piece> pieces = pieces_of(line);
  if (pieces.empty()) return std::string(line);
  const auto offset = [&](std::size_t index) {
    return static_cast<std::size_t>(pieces[index].text.data() - line.data());
  };
  std::size_t last_cell = pieces.size() - 1;
  while (last_cell > 0 && !line.substr(0, offset(last_cell)).ends_with("  ")) --last_cell;
  const std::string_view start = line.substr(0, offset(last_cell));
  if (text_width(start) > columns / 2) return std::string(line);
  return fill_lines(start, std::span(pieces).subspan(last_cell), columns);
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
  return fill_lines(start, pieces_of(text), columns) + "\n";
}

std::string wrapped_lines(std::string_view text, std::size_t columns) {
  if (columns == 0) return std::string(text);
  std::string lines;
  for (const auto line : std::views::split(text, '\n'))
    lines += wrapped_line(std::string_view(line.begin(), line.end()), columns) + "\n";
  if (!lines.empty()) lines.pop_back();
  return lines;
}

std::size_t text_width(std::string_view text) {
  const auto starts_one = [](unsigned char c) { return (c & 0xc0U) != 0x80U; };
  return static_cast<std::size_t>(std::ranges::count_if(text, starts_one));
}

}  // namespace dynamod::ui
