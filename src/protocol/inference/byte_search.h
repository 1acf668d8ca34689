// Searches and comparisons that allocate nothing. Prompts and generated text are most of what this
// layer reads, so find_byte() takes eight bytes at a time.
#pragma once

#include <algorithm>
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
  constexpr std::uint64_t kOnes = 0x0101010101010101U;
  // Sets the high bit of each byte below `limit`. Only the lowest such bit is reliable.
  const auto below = [](std::uint64_t word, std::uint64_t limit) {
    return (word - kOnes * limit) & ~word;
  };
  const auto matches = [below](std::uint64_t word) {
    std::uint64_t found = below(word, ' ');
    if constexpr (Class >= ByteClass::kQuoteOrBackslash) {
      found |= below(word ^ (kOnes * '"'), 1) | below(word ^ (kOnes * '\\'), 1);
    }
    if constexpr (Class >= ByteClass::kNonAscii) found |= word;
    return found & (kOnes * 0x80);
  };
  static_assert(std::endian::native == std::endian::little);
  for (std::uint64_t word = 0; text.size() - at >= sizeof word; at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    const std::uint64_t found = matches(word);
    if (found != 0) return at + static_cast<std::size_t>(std::countr_zero(found)) / 8;
  }
  while (at < text.size() && (matches(static_cast<unsigned char>(text[at])) & 0x80U) == 0) ++at;
  return at;
}

[[nodiscard]] inline bool equals_ignoring_case(std::string_view text, std::string_view lower_case) {
  return std::ranges::equal(text, lower_case, [](char a, char b) {
    return (a >= 'A' && a <= 'Z' ? a - 'A' + 'a' : a) == b;
  });
}

}  // namespace dynamod::inference
