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

}  // namespace
}  // namespace dynamod::node
