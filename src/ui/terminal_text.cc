// Escapes the C0 and C1 control characters.
#include "ui/terminal_text.h"

#include <fmt/format.h>

#include "base/text/utf8.h"

namespace dynamod::ui {

std::string terminal_text(std::string_view text) {
  const std::string valid = replace_invalid_utf8(text);
  std::string safe;
  for (std::string_view rest = valid; !rest.empty();) {
    const auto [value, length] = first_code_point(rest);
    const bool is_control = value < 0x20 || (value >= 0x7f && value < 0xa0);
    if (is_control && value != '\n' && value != '\t') {
      safe += fmt::format("\\x{:02x}", static_cast<unsigned>(value));
    } else {
      safe += rest.substr(0, length);
    }
    rest.remove_prefix(length);
  }
  return safe;
}

}  // namespace dynamod::ui
