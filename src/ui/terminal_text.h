// Text from a model or a server, made safe to print and fitted to a terminal.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::ui {

// Keeps newlines and tabs. Other control characters, which a terminal would obey, become \xNN, and
// invalid UTF-8 becomes U+FFFD.
[[nodiscard]] std::string terminal_text(std::string_view text);
// Works like terminal_text(), but also escapes newlines and tabs.
[[nodiscard]] std::string terminal_line(std::string_view text);
// JSON allows some controls in its strings. This writes them as \uNNNN, which keeps their value.
[[nodiscard]] std::string terminal_json(std::string_view text);

inline constexpr std::size_t kUsualColumns = 80;

// Returns `text` after `start`, broken at spaces. Later lines are indented as far as `start` is
// long. A command stays whole if it is in backticks or follows a colon.
[[nodiscard]] std::string wrapped(const std::string& start, const std::string& text,
                                  std::size_t columns = kUsualColumns);

// Breaks each line that is wider than `columns` as wrapped() does, and keeps its indentation. A
// line that is a command stays whole. A table's row continues below its last cell, unless that
// begins in the right half. With 0 columns, nothing changes.
[[nodiscard]] std::string wrapped_lines(std::string_view text, std::size_t columns);

// Counts code points, which is right for all but wide and combining characters.
[[nodiscard]] std::size_t text_width(std::string_view text);

}  // namespace dynamod::ui
