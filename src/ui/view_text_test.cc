// What is on the screen.
#include "ui/view_text.h"

namespace dynamod::cli {
namespace {

constexpr SteadyTime kStart{};
constexpr SteadyTime kViewTime = kStart + std::chrono::seconds(12);

const ObjectWatch::Objects kObjects = {
    {{"Deployment", {"dynamo-system", "worker"}},
     {{Progress::kReady, "2 of 2 pods available"}, kStart}},
    {{"DynamoModel", {"dynamo-system", "my-lora"}},
     {{Progress::kWaiting, "Found 0 ready"}, kStart}},
    {{"Pod", {"other", "p"}}, {{Progress::kFailed, "exit code 1"}, kViewTime}}};

TEST(ViewText, OneLineForEachObject) {
  EXPECT_THAT(view_lines(kObjects, "dynamo-system", kViewTime, {}),
              ::testing::ElementsAre("  ..  dynamomodel/my-lora  Found 0 ready (12 s)",
                                     "  !!  pod/p in other       exit code 1",
                                     "  ok  deployment/worker    2 of 2 pods available"));
}

TEST(ViewText, WhatWaitsStaysWhenThereIsNoRoom) {
  EXPECT_THAT(view_lines(kObjects, "dynamo-system", kViewTime, {.columns = 20, .rows = 2}),
              ::testing::ElementsAre("  ..  dynamomodel/my", "  and 2 more"));
}

TEST(ViewText, CharactersAreNotCutInTwo) {
  const ObjectWatch::Objects objects = {
      {{"Pod", {"", "p"}}, {{Progress::kReady, "\u00e4\u00e4"}, kStart}}};
  EXPECT_THAT(view_lines(objects, "", kViewTime, {.columns = 14, .rows = 5}),
              ::testing::ElementsAre("  ok  pod/p  "));
}

}  // namespace
}  // namespace dynamod::cli
