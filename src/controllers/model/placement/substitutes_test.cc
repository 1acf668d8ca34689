// Tests the number of substitutes for each state of the assigned copies.
#include "controllers/model/placement/substitutes.h"

#include <gtest/gtest.h>

namespace dynamod::controllers::model {
namespace {

TEST(Substitutes, StandInForCopiesThatFailOrHang) {
  const SteadyTime now = SteadyTime() + std::chrono::hours(1);
  std::map<char, AdapterView> states;
  states['k'].listed = true;
  states['l'].running = states['h'].running = Operation{.source = "new"};
  states['l'].called_at = now - std::chrono::seconds(2);
  states['h'].called_at = now - std::chrono::seconds(3);
  states['f'].failed.emplace().operation.source = "new";
  states['o'].failed.emplace().operation.source = "old";
  // A copy is kept, loading, hanging, has failed, or has failed with an old version.
  const std::map<std::string, std::size_t> cases{{"kk", 0}, {"kl", 0},      {"ko", 0},  {"kh", 1},
                                                 {"lf", 1}, {"hh", 1},      {"hhh", 1}, {"hhk", 2},
                                                 {"fh", 2}, {"ffffffff", 6}};
  for (const auto& [letters, count] : cases) {
    std::vector<AdapterView> copies;
    for (const char letter : letters) copies.push_back(states.at(letter));
    const Substitutes plan = plan_substitutes(copies, "new", now);
    EXPECT_EQ(plan.count, count) << letters;
    EXPECT_EQ(plan.recheck_at.has_value(), letters.contains('l')) << letters;
  }
}

TEST(CannotStore, HoldsOnlyForMissingCopiesWithAFaultOfTheDisk) {
  using enum lora::Reason;
  const auto holds = [](const Failure& failure, bool is_listed = false) {
    AdapterView copy;
    copy.listed = is_listed;
    copy.failed.emplace().failure = failure;
    return cannot_store(copy);
  };
  EXPECT_TRUE(holds({kVolumeFailed, ""}));
  EXPECT_TRUE(holds({kCapacityExceeded, "", {}, lora::Cause::kDiskFull}));
  EXPECT_FALSE(holds({kCapacityExceeded, "", {}, lora::Cause::kSlots}));
  EXPECT_FALSE(holds({kSourceNotFound, ""}));
  EXPECT_FALSE(holds({kVolumeFailed, ""}, true));
}

}  // namespace
}  // namespace dynamod::controllers::model
