// Streams on links of several kinds.
#include "adapter/download/stream_count.h"

#include <algorithm>

#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

// After a while on a link that gives each stream so much, and all together no more than `limit`.
std::size_t settled(std::uint64_t each, std::uint64_t limit, std::size_t most = 32) {
  StreamCount count(most);
  for (int i = 0; i < 10; ++i) {
    count.measured(std::min(count.wanted() * each, limit), std::chrono::seconds(1));
  }
  return count.wanted();
}

TEST(StreamCount, FollowsWhatTheLinkGives) {
  EXPECT_EQ(settled(50, 10'000), 32U);  // far away: each stream is slow
  EXPECT_EQ(settled(50, 700), 16U);
  EXPECT_EQ(settled(1000, 1000), 16U);  // One stream would do.
  EXPECT_EQ(settled(50, 10'000, 2), 2U);
  EXPECT_EQ(settled(0, 0), 16U);
}

TEST(StreamCount, GivesWayWhenItIsAskedTo) {
  StreamCount count(32);
  count.refused();
  EXPECT_EQ(count.wanted(), 8U);
  count.measured(1000, std::chrono::seconds(1));
  EXPECT_EQ(count.wanted(), 8U);
  for (int i = 0; i < 4; ++i) count.refused();
  EXPECT_EQ(count.wanted(), 1U);
}

}  // namespace
}  // namespace dynamod::adapter
