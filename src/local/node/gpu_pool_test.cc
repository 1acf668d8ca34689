// The devices that a container sees.
#include "local/node/gpu_pool.h"

#include <gtest/gtest.h>

namespace dynamod::node {
namespace {

TEST(VisibleDevices, AreTakenFromTheImagesOwnList) {
  EXPECT_EQ(visible_devices("0,1", ""), "0,1");
  EXPECT_EQ(visible_devices("1,2", "4,5,GPU-a"), "5,GPU-a");
  EXPECT_EQ(visible_devices("", "4,5"), "");
}

TEST(GpuPool, GivesThePreferredOnesFirstAndKeepsAnOwnersOwn) {
  GpuPool pool(4);
  EXPECT_EQ(pool.take("a", 1, {7, 2, 0}), "2");
  EXPECT_EQ(pool.take("b", 2, {2, 3}), "0,3");
  EXPECT_EQ(pool.take("a", 1, {1}), "2");
  EXPECT_FALSE(pool.take("c", 2, {1}));
}

}  // namespace
}  // namespace dynamod::node
