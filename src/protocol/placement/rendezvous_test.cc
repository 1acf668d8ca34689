// The order is stable across releases, even, and changes little with the fleet.
#include "protocol/placement/rendezvous.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace dynamod::placement {
namespace {

constexpr std::size_t kAdapters = 10'000;

// For each adapter, the first of `count` workers.
std::vector<std::size_t> first_workers(std::size_t count) {
  std::vector<std::uint64_t> keys(count);
  for (std::size_t i = 0; i < count; ++i) keys[i] = rendezvous_key(fmt::format("pod-{}", i));
  std::vector<std::size_t> first(kAdapters);
  for (std::size_t i = 0; i < kAdapters; ++i) {
    const std::uint64_t adapter = rendezvous_key(fmt::format("adapter-{}", i));
    const auto score = [&](std::uint64_t key) { return rendezvous_score(adapter, key); };
    first[i] = static_cast<std::size_t>(std::ranges::max_element(keys, {}, score) - keys.begin());
  }
  return first;
}

TEST(Rendezvous, KeepsItsValues) {
  EXPECT_EQ(rendezvous_key(""), 0xe3b0c44298fc1c14U);
  EXPECT_EQ(rendezvous_score(rendezvous_key("acme/support"), rendezvous_key("pod-uid")),
            0x7bc4cd708e7142bbU);
}

TEST(Rendezvous, SpreadsAdaptersEvenly) {
  const auto first = first_workers(10);
  for (std::size_t worker = 0; worker < 10; ++worker) {
    EXPECT_NEAR(static_cast<double>(std::ranges::count(first, worker)), 1000, 120) << worker;
  }
}

TEST(Rendezvous, MovesAdaptersOnlyToANewWorker) {
  const auto before = first_workers(9);
  const auto after = first_workers(10);
  for (std::size_t i = 0; i < kAdapters; ++i) {
    ASSERT_TRUE(after[i] == before[i] || after[i] == 9) << i;
  }
}

}  // namespace
}  // namespace dynamod::placement
