// How the speeds that workers report are combined.
#include "protocol/placement/speeds.h"

#include <chrono>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::placement {
namespace {

using namespace std::chrono_literals;

constexpr Speeds kUsual{100, 2s, 4s};

TEST(Speeds, TheMedianIsOfThoseThatAreMeasured) {
  const std::vector<std::pair<std::vector<Speeds>, Speeds>> rows{
      {{}, kUsual},
      {{{}, {.load = 9s}, {}}, {100, 9s, 4s}},
      {{{1, 1s, 1s}, {5, 5s, 5s}}, {5, 1s, 1s}},
      {{{1, 9s}, {9, 1s}, {5, 3s}}, {5, 3s, 4s}}};
  for (const auto& [reported, median] : rows) EXPECT_EQ(median_speeds(reported, kUsual), median);
}

TEST(Speeds, OnlyAClearDifferenceCounts) {
  const std::vector<std::pair<Speeds, Speeds>> rows{{{}, kUsual},
                                                    {{70, 9s, 1s}, kUsual},
                                                    {{60, 300ms, 21s}, {60, 300ms, 21s}},
                                                    {{151}, {151, 2s, 4s}}};
  for (const auto& [reported, used] : rows) EXPECT_EQ(effective_speeds(reported, kUsual), used);
}

TEST(Speeds, APrefillTimeIsBounded) {
  EXPECT_EQ(prefill_time(250, kUsual), 2500ms);
  EXPECT_LT(prefill_time(UINT64_MAX, {1}), 48h);
}

}  // namespace
}  // namespace dynamod::placement
