#include "adapter/verify/weight_scan.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace dynamod::adapter {

namespace {

static_assert(std::endian::native == std::endian::little, "safetensors are little-endian");

// Each mask is repeated for every value in a word. A value is not finite if all of its `special`
// bits are set; adding the lowest of them then carries into the sign bit.
struct FloatBits {
  std::string_view dtype;
  std::uint64_t special = 0;
  std::uint64_t lowest = 0;
  std::uint64_t sign = 0;
};

constexpr auto kFloatBits = std::to_array<FloatBits>({
    {"F64", 0x7FF0000000000000, 0x0010000000000000, 0x8000000000000000},
    {"F32", 0x7F8000007F800000, 0x0080000000800000, 0x8000000080000000},
    {"BF16", 0x7F807F807F807F80, 0x0080008000800080, 0x8000800080008000},
    {"F16", 0x7C007C007C007C00, 0x0400040004000400, 0x8000800080008000},
    {"F8_E5M2", 0x7C7C7C7C7C7C7C7C, 0x0404040404040404, 0x8080808080808080},
    {"F8_E4M3", 0x7F7F7F7F7F7F7F7F, 0x0101010101010101, 0x8080808080808080},  // has no infinity
});

FloatBits float_bits_of(std::string_view dtype) {
  const auto* found = std::ranges::find(kFloatBits, dtype, &FloatBits::dtype);
  return found == kFloatBits.end() ? FloatBits() : *found;
}

}  // namespace

bool is_float_dtype(std::string_view dtype) {
  return float_bits_of(dtype).sign != 0;
}

// Tests all values in a 64-bit word at once, without branches, so that the loop vectorizes.
Values scan_values(std::string_view dtype, std::string_view piece, Values before) {
  const FloatBits bits = float_bits_of(dtype);
  const char* data = piece.data();
  const std::size_t whole = piece.size() - (piece.size() % sizeof(std::uint64_t));
  std::uint64_t any = 0;
  if (whole != piece.size()) std::memcpy(&any, data + whole, piece.size() - whole);
  std::uint64_t carries = (any & bits.special) + bits.lowest;
  for (std::size_t at = 0; at < whole; at += sizeof(std::uint64_t)) {
    std::uint64_t word = 0;
    std::memcpy(&word, data + at, sizeof word);
    any |= word;
    carries |= (word & bits.special) + bits.lowest;
  }
  if (before == Values::kNotFinite || (carries & bits.sign) != 0) return Values::kNotFinite;
  return (any & ~bits.sign) == 0 ? before : Values::kFinite;
}

}  // namespace dynamod::adapter
