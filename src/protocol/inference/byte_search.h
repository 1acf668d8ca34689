// Searches and comparisons that allocate nothing. Prompts and generated text are most of what this
// layer reads, so find_byte() takes 16 bytes at a time.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace dynamod::inference {

// Each class includes those before it.
enum class ByteClass : std::uint8_t { kControl, kQuoteOrBackslash, kNonAscii };

// Returns the offset of the first such byte at or after `at`, or the size of `text`.
template <ByteClass Class>
[[nodiscard]] std::size_t find_byte(std::string_view text, std::size_t at) {
  // It accepts one byte or a vector of them.
  const auto matches = [](auto bytes) {
    if constexpr (Class == ByteClass::kControl) {
      return bytes < ' ';
    } else if constexpr (Class == ByteClass::kQuoteOrBackslash) {
      return bytes < ' ' || bytes == '"' || bytes == '\\';
    } else {
      return bytes < ' ' || bytes == '"' || bytes == '\\' || bytes > 0x7F;
    }
  };
  static_assert(std::endian::native == std::endian::little);
  using Bytes = unsigned char __attribute__((vector_size(16)));
  for (Bytes bytes; text.size() - at >= sizeof bytes; at += sizeof bytes) {
    std::memcpy(&bytes, text.data() + at, sizeof bytes);
    const auto [low, high] = std::bit_cast<std::array<std::uint64_t, 2>>(matches(bytes));
    if ((low | high) == 0) continue;
    const int bit = low != 0 ? std::countr_zero(low) : 64 + std::countr_zero(high);
    return at + (static_cast<std::size_t>(bit) / 8);
  }
  while (at < text.size() && !matches(static_cast<unsigned char>(text[at]))) ++at;
  return at;
}

[[nodiscard]] inline bool equals_ignoring_case(std::string_view text, std::string_view lower_case) {
  return std::ranges::equal(text, lower_case, [](char a, char b) {
    return (a >= 'A' && a <= 'Z' ? a - 'A' + 'a' : a) == b;
  });
}

}  // namespace dynamod::inference
