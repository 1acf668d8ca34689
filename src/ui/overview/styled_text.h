// Text whose lines have a style, which a terminal shows as colour or emphasis.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace dynamod::overview {

enum class LineStyle : std::uint8_t { kPlain, kStrong, kHeading, kCanary, kWarning, kError };

struct StyledText {
  std::string text = {};
  std::map<std::size_t, LineStyle> styles = {};  // The key is a line's number, from 0.

  [[nodiscard]] std::size_t lines() const {
    return static_cast<std::size_t>(std::ranges::count(text, '\n'));
  }

  // `more` consists of whole lines.
  void add(std::string_view more, LineStyle style = LineStyle::kPlain) {
    std::size_t line = lines();
    text += more;
    if (style == LineStyle::kPlain) return;
    for (const std::size_t end = lines(); line < end; ++line) styles[line] = style;
  }

  void add(const StyledText& more) {
    const std::size_t first = lines();
    for (const auto& [line, style] : more.styles) styles[first + line] = style;
    text += more.text;
  }
};

}  // namespace dynamod::overview
