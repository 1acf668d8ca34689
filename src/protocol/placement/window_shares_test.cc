// The shares of a window, and the exchange from which they follow.
#include "protocol/placement/window_shares.h"

#include <gmock/gmock.h>

namespace dynamod::placement {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(WindowShares, AreEqualExceptForWhatTheOthersDoNotNeed) {
  EXPECT_EQ(own_share(12, {}), 12);
  EXPECT_EQ(own_share(12, {100}), 6);
  EXPECT_EQ(own_share(12, {100, 100}), 4);
  EXPECT_EQ(own_share(12, {100, 2}), 5);
  EXPECT_EQ(own_share(12, {0, 1}), 11);
  EXPECT_EQ(own_share(2, {9, 9, 9}), 1);
}

TEST(DemandBoard, AnswersWithTheRecentDemandsOfTheOthers) {
  DemandBoard board;
  const SteadyTime start;
  EXPECT_THAT(board.post({"a", 5}, start), IsEmpty());
  EXPECT_THAT(board.post({"a", 6}, start), IsEmpty());
  EXPECT_THAT(board.post({"b", 1}, start + kShareInterval), ElementsAre(6));
  EXPECT_THAT(board.post({"c", 2}, start + kShareLifetime), ElementsAre(1));
}

TEST(DemandBoard, IsBounded) {
  DemandBoard board;
  for (int gateway = 0; gateway < 1000; ++gateway)
    EXPECT_LE(board.post({std::to_string(gateway), 1}, {}).size(), kSharingGatewaysMax);
}

TEST(WindowShares, WhatIsWrittenIsRead) {
  const GatewayDemand demand =
      read_demand(decode_json(encode_demand({"a", 7}))->as_object()).value();
  EXPECT_EQ(demand.gateway, "a");
  EXPECT_EQ(demand.requests, 7);
  EXPECT_FALSE(read_demand({}));
  EXPECT_THAT(parse_other_demands(encode_other_demands({{3, 0}})), ElementsAre(3, 0));
  EXPECT_THAT(parse_other_demands(R"({"others":[-1,"x"]})"), ElementsAre(0));
  EXPECT_THAT(parse_other_demands("not found"), IsEmpty());
}

}  // namespace
}  // namespace dynamod::placement
