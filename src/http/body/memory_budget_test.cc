// The limits that follow from a process's, and who is refused at them.
#include "http/body/memory_budget.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::http {
namespace {

constexpr std::size_t kMebibyte = std::size_t{1} << 20;

TEST(MemoryLimits, RequestsAreRefusedBeforeMemoryConnectionsOrFilesRunOut) {
  for (const std::uint64_t mebibytes : {32U, 128U, 512U, 1024U, 65'536U}) {
    for (const std::uint64_t files : {256U, 1024U, 20'000U, 1'048'576U}) {
      const MemoryLimits limits = memory_limits({mebibytes * kMebibyte, files}, 256 * kMebibyte);
      EXPECT_LE(limits.total_bytes, mebibytes * kMebibyte * 3 / 4);
      EXPECT_LE(limits.requests * limits.request_bytes, limits.total_bytes);
      EXPECT_GT(limits.connections, limits.requests);
      EXPECT_LT(limits.connections + limits.requests, files);
    }
  }
}

// The figures in docs/reference/limits.md.
TEST(MemoryLimits, OfTheRenderedContainers) {
  const MemoryLimits gateway = memory_limits({gateway_memory_bytes(256 * kMebibyte)}, 0);
  EXPECT_EQ(gateway.total_bytes, 704 * kMebibyte);
  EXPECT_EQ(gateway.requests, 15'016);
  const MemoryLimits agent = memory_limits({kAgentMemoryBytes}, 0);
  EXPECT_EQ(agent.total_bytes, 320 * kMebibyte);
  EXPECT_EQ(agent.requests, 6'824);
}

class MemoryBudgetTest : public ::testing::Test {
 protected:
  // Returns how many requests the owner gets admitted.
  std::size_t fill(const std::string& owner, std::size_t body_bytes = 1) {
    for (std::size_t count = 0;; ++count) {
      std::optional<Reservation> request = budget_.try_admit_request(owner);
      std::optional<Reservation> body = budget_.try_reserve(body_bytes, owner);
      if (!request || !body) return count;
      held_.push_back(*std::move(request));
      held_.push_back(*std::move(body));
    }
  }

  MemoryBudget budget_{{.total_bytes = 8 * kMebibyte,
                        .body_bytes = 8 * kMebibyte,
                        .request_bytes = 1000,
                        .requests = 800}};
  std::vector<Reservation> held_;
};

TEST_F(MemoryBudgetTest, TheLargestOwnerIsRefusedWhileOthersFindRoom) {
  EXPECT_EQ(fill("a"), 701);
  EXPECT_EQ(fill("b"), 87);
  EXPECT_EQ(fill("a"), 0);
  EXPECT_GT(fill("c"), 0);
  held_.clear();
  EXPECT_EQ(budget_.used(), 0);
}

TEST_F(MemoryBudgetTest, SmallBodiesCountTowardsTheTotal) {
  EXPECT_EQ(fill("a", kSmallBodyBytesMax), 111);
  EXPECT_GT(fill("b", kSmallBodyBytesMax), 0);
  EXPECT_LE(budget_.used(), budget_.limit());
}

TEST_F(MemoryBudgetTest, AnOwnerThatIsKnownOnlyLaterHasTheSameShare) {
  (void)fill("a");
  std::optional<Reservation> request = budget_.try_admit_request("");
  ASSERT_TRUE(request);
  EXPECT_FALSE(request->assign_to("a"));
  EXPECT_TRUE(request->assign_to("b"));
}

TEST_F(MemoryBudgetTest, PressureIsThatOfTheBodysClassOrOfTheWhole) {
  const std::optional<Reservation> medium = budget_.try_reserve(kMebibyte);
  const std::optional<Reservation> small = budget_.try_reserve(1);
  ASSERT_TRUE(medium && small);
  EXPECT_NEAR(medium->pressure(), 0.5, 0.001);
  EXPECT_NEAR(small->pressure(), 0.125, 0.001);
}

}  // namespace
}  // namespace dynamod::http
