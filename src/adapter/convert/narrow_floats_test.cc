#include "adapter/convert/narrow_floats.h"

#include <memory>
#include <optional>

#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

struct NarrowingCase {
  NarrowType type;
  std::uint32_t wide;
  float scale;
  std::optional<std::uint16_t> narrow;
};

TEST(NarrowFloats, RoundsBeforeAndAfterScalingAndRefusesWhatIsNotFinite) {
  using enum NarrowType;
  const auto cases = std::to_array<NarrowingCase>({
      {kBfloat16, 0x3F80'8000, 1, 0x3F80},  // Ties go to the even value.
      {kBfloat16, 0x3F81'8000, 1, 0x3F82},
      {kBfloat16, 0xBF80'8001, 1, 0xBF81},
      {kBfloat16, 0x3F80'7FFF, 3, 0x4040},  // Scaling first would give 0x4041.
      {kBfloat16, 0x8000'0000, 2, 0x8000},
      {kBfloat16, 0x0001'0000, 2, 0x0002},
      {kBfloat16, 0x7F7F'7FFF, 1, 0x7F7F},
      {kBfloat16, 0x7F7F'8000, 0.5F, std::nullopt},
      {kBfloat16, 0x7F00'0000, 2, std::nullopt},
      {kBfloat16, 0xFFFF'FFFF, 1, std::nullopt},
      {kFloat16, 0x3F80'1000, 1, 0x3C00},
      {kFloat16, 0x3F80'3000, 1, 0x3C02},
      {kFloat16, 0x3300'0000, 4, 0x0000},  // This is half of the least subnormal value.
      {kFloat16, 0xB300'0001, 4, 0x8004},
      {kFloat16, 0x387F'FFFF, 1, 0x0400},
      {kFloat16, 0x477F'EFFF, 1, 0x7BFF},
      {kFloat16, 0x477F'F000, 0.5F, std::nullopt},
      {kFloat16, 0x4700'0000, 2, std::nullopt},
  });
  const auto block = std::make_unique<FloatBlock>();
  for (const NarrowingCase& row : cases) {
    block->wide.fill(0x7F80'0000);  // Values after the count do not matter.
    block->wide[0] = row.wide;
    const bool is_finite = narrow_floats(*block, 1, row.type, row.scale);
    EXPECT_EQ(is_finite ? std::optional(block->narrow[0]) : std::nullopt, row.narrow)
        << std::hex << row.wide;
  }
}

}  // namespace
}  // namespace dynamod::adapter
