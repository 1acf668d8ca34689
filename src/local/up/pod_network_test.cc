// Nodes whose directories select the same network.
#include "local/up/pod_network.h"

#include <cstdlib>
#include <filesystem>

#include <gtest/gtest.h>

namespace dynamod::cli {
namespace {

TEST(PodNetwork, ANodeMovesToAFreeNetworkAndStaysThere) {
  std::string folder = ::testing::TempDir() + "network-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  const auto files = make_real_files();
  std::string moved;
  {
    const PodNetwork first = claim_pod_network(*files, folder).value();
    moved = claim_pod_network(*files, folder).value().prefix;
    EXPECT_NE(moved, first.prefix);
  }
  EXPECT_EQ(claim_pod_network(*files, folder).value().prefix, moved);
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace dynamod::cli
