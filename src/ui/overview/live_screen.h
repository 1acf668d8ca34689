// The last lines of a terminal, drawn again and again.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/result.h"
#include "base/system/env.h"
#include "ui/overview/styled_text.h"

namespace dynamod::overview {

class LiveScreen {
 public:
  // Whether standard output is a terminal that can move its cursor; `term` is $TERM.
  [[nodiscard]] static bool is_available(std::string_view term);
  // How many lines draw() can show now.
  [[nodiscard]] static std::size_t rows();

  // Replaces the previous text. Lines are escaped, and cut to the terminal's size.
  [[nodiscard]] Result<> draw(std::string_view text);
  // The same with the lines' styles, unless `env` has NO_COLOR.
  [[nodiscard]] Result<> draw(const StyledText& styled, const Env& env);

 private:
  Result<> draw_lines(std::string_view text, const std::map<std::size_t, LineStyle>& styles);

  std::size_t drawn_ = 0;
};

}  // namespace dynamod::overview
