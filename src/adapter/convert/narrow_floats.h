// Rounds float32 values to a 16-bit type, and scales them there, with the results of PyTorch. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace dynamod::adapter {

enum class NarrowType : std::uint8_t { kBfloat16, kFloat16 };

// Both arrays together fit into a core's own cache.
struct FloatBlock {
  static constexpr std::size_t kValues = std::size_t{64} << 10U;

  std::array<std::uint32_t, kValues> wide;
  std::array<std::uint16_t, kValues> narrow;
};

// Sets the first `count` narrow values as `wide.to(type) * scale` does: each step rounds to the
// nearest value, and ties to even. It may overwrite the values after them. Returns false, with
// unspecified values, if one is not finite at any step.
[[nodiscard]] bool narrow_floats(FloatBlock& block, std::size_t count, NarrowType type,
                                 float scale);

}  // namespace dynamod::adapter
