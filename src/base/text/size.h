// A number of bytes, for messages.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include <fmt/format.h>

namespace dynamod::base {

// "12.3 MB"
[[nodiscard]] inline std::string size_text(std::uint64_t bytes) {
  constexpr std::array kUnits = {"B", "kB", "MB", "GB", "TB"};
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  while (value >= 999.5 && unit + 1 < kUnits.size()) {
    value /= 1000;
    ++unit;
  }
  return unit == 0 ? fmt::format("{} B", bytes) : fmt::format("{:.1f} {}", value, kUnits[unit]);
}

}  // namespace dynamod::base
