// The reserve of volumes of each size, and which limit the error blames.
#include "adapter/cache/disk_space.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;

TEST(DiskReserve, ShrinksWithTheVolume) {
  EXPECT_EQ(reserve_of({.size_bytes = 1'000'000}), 50'000U);
  EXPECT_EQ(reserve_of({.size_bytes = 200'000'000}), 10'000'000U);
  EXPECT_EQ(reserve_of({.size_bytes = 1'000'000'000'000}), 256U << 20);
}

TEST(NoRoomText, BlamesTheLimitThatApplies) {
  NoRoom state{.root = "/cache",
               .disk = {.size_bytes = 200'000'000, .free_bytes = 190'000'000},
               .limit_bytes = 100'000'000,
               .wanted_bytes = 150'000'000};
  EXPECT_THAT(no_room_text(state), HasSubstr("(limit: 100.0 MB): engines hold 0 B of it. Raise"));
  state.disk.free_bytes = 155'000'000;
  EXPECT_THAT(no_room_text(state), HasSubstr("has 155.0 MB free, of which 10.0 MB are kept free"));
  EXPECT_THAT(no_room_text(state), ::testing::Not(HasSubstr("try again")));
  state.held_bytes = state.wanted_bytes;
  EXPECT_THAT(no_room_text(state), HasSubstr("it may be enough to try again in a minute"));
}

}  // namespace
}  // namespace dynamod::adapter
