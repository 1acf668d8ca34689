// Passes a std::string_view to RE2, whose own view is an unrelated type on Debian 13.
#pragma once

#include <string_view>

#include <re2/re2.h>

namespace dynamod::diagnosis {

[[nodiscard]] inline re2::StringPiece regex_text(std::string_view text) {
  return {text.data(), text.size()};
}

}  // namespace dynamod::diagnosis
