// Text from a model or a server, made safe to print.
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
// long.
[[nodiscard]] std::string wrapped(const std::string& start, const std::string& text,
                                  std::size_t columns = kUsualColumns);

}  // namespace dynamod::ui
