#include "kinds/model/wait.h"

#include <gtest/gtest.h>

namespace dynamod::kinds {
namespace {

TEST(ModelWait, EachObstacleGetsItsPatience) {
  const Patience patience{Duration(1), Duration(2), Duration(3), Duration(4)};
  const std::pair<const char*, Duration> rows[] = {{"Loading", kNoEnd},
                                                   {"NoEndpoints", Duration(1)},
                                                   {"CapacityExceeded", Duration(1)},
                                                   {"Unreachable", Duration(2)},
                                                   {"OfANewerRelease", Duration(2)},
                                                   {"LoadFailed", Duration(3)},
                                                   {"InvalidAdapter", Duration(3)},
                                                   {"SourceNotFound", Duration(4)},
                                                   {"RankTooHigh", {}},
                                                   {"Suspended", {}}};
  for (const auto& [reason, expected] : rows)
    EXPECT_EQ(patience_for(reason, patience), expected) << reason;
}

TEST(ModelWait, EveryReasonHasARow) {
  EXPECT_EQ(all_reasons().size(), std::to_underlying(Reason::kCheckpointRefused) + 1U);
}

}  // namespace
}  // namespace dynamod::kinds
