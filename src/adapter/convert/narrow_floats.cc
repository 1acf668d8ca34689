// The loops have no branches and a fixed length, so that GCC vectorizes them at -O2.
#include "adapter/convert/narrow_floats.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace dynamod::adapter {

namespace {

constexpr std::size_t kLanes = 64;
constexpr std::uint32_t kSignBit = 0x8000'0000;

static_assert(FloatBlock::kValues % kLanes == 0);

// Drops the lowest bits, and rounds ties to even.
constexpr std::uint32_t round_off(std::uint32_t bits, unsigned dropped) {
  return (bits + ((1U << (dropped - 1)) - 1) + ((bits >> dropped) & 1U)) >> dropped;
}

// Returns `then` if `value` is below `limit`. Both of those are below 2^31.
constexpr std::uint32_t if_below(std::uint32_t value, std::uint32_t limit, std::uint32_t then,
                                 std::uint32_t otherwise) {
  const std::uint32_t mask = 0U - ((value - limit) >> 31U);
  return (then & mask) | (otherwise & ~mask);
}

struct Bfloat16 {
  // This is the largest float32 that rounds to a finite value.
  static constexpr std::uint32_t kLargest = 0x7F7F'7FFF;

  static std::uint32_t narrow(std::uint32_t wide) { return round_off(wide, 16); }

  static std::uint32_t widen(std::uint32_t narrow) { return narrow << 16U; }
};

struct Float16 {
  static constexpr std::uint32_t kLargest = 0x477F'EFFF;
  static constexpr std::uint32_t kBiasDifference = (127U - 15U) << 23U;
  static constexpr std::uint32_t kLeastNormal = 0x0400;
  static constexpr unsigned kDroppedBits = 13;
  // From 0.5 on, float32 has the spacing of float16's subnormal values, so an addition rounds to
  // it.
  static constexpr float kSubnormalBase = 0.5F;
  static constexpr auto kSubnormalBaseBits = std::bit_cast<std::uint32_t>(kSubnormalBase);

  static std::uint32_t narrow(std::uint32_t wide) {
    const std::uint32_t size = wide & ~kSignBit;
    const auto sum = std::bit_cast<std::uint32_t>(std::bit_cast<float>(size) + kSubnormalBase);
    return ((wide & kSignBit) >> 16U) |
           if_below(size, (kLeastNormal << kDroppedBits) + kBiasDifference,
                    sum - kSubnormalBaseBits, round_off(size - kBiasDifference, kDroppedBits));
  }

  static std::uint32_t widen(std::uint32_t narrow) {
    const std::uint32_t size = narrow & 0x7FFFU;
    const float subnormal = std::bit_cast<float>(kSubnormalBaseBits + size) - kSubnormalBase;
    return ((narrow << 16U) & kSignBit) |
           if_below(size, kLeastNormal, std::bit_cast<std::uint32_t>(subnormal),
                    (size << kDroppedBits) + kBiasDifference);
  }
};

template <class Type, bool kScales>
bool narrow_lanes(FloatBlock& block, std::size_t count, float scale) {
  std::uint32_t margins = 0;  // Its sign bit is set once a value is too large.
  for (std::size_t first = 0; first < count; first += kLanes) {
    for (std::size_t lane = 0; lane < kLanes; ++lane) {
      std::uint32_t wide = block.wide[first + lane];
      margins |= Type::kLargest - (wide & ~kSignBit);
      if constexpr (kScales) {
        const float product = std::bit_cast<float>(Type::widen(Type::narrow(wide))) * scale;
        wide = std::bit_cast<std::uint32_t>(product);
        margins |= Type::kLargest - (wide & ~kSignBit);
      }
      block.narrow[first + lane] = static_cast<std::uint16_t>(Type::narrow(wide));
    }
  }
  return (margins & kSignBit) == 0;
}

template <class Type>
bool narrow_to(FloatBlock& block, std::size_t count, float scale) {
  return scale == 1 ? narrow_lanes<Type, false>(block, count, scale)
                    : narrow_lanes<Type, true>(block, count, scale);
}

}  // namespace

bool narrow_floats(FloatBlock& block, std::size_t count, NarrowType type, float scale) {
  std::fill_n(block.wide.data() + count, (kLanes - (count % kLanes)) % kLanes, 0);
  switch (type) {
    case NarrowType::kBfloat16:
      return narrow_to<Bfloat16>(block, count, scale);
    case NarrowType::kFloat16:
      return narrow_to<Float16>(block, count, scale);
  }
  std::unreachable();
}

}  // namespace dynamod::adapter
