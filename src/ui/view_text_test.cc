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

TEST(ViewText, ALongReasonContinuesBelowItsName) {
  const ObjectWatch::Objects objects = {
      {{"Deployment", {"", "d"}}, {{Progress::kReady, "1 of 1 pods available"}, kStart}},
      {{"DynamoModel", {"", "bad"}},
       {{Progress::kWaiting,
         "Found 0 ready endpoint(s) out of 2 total: my-deployment-worker-5d4f8c7b9-abcde: "
         "SourceNotFound: s3://b/nothing:\nnothing is there\x1b[2J"},
        kStart}},
      {{"Pod", {"", "dynamo-operator-controller-manager-5d4f8c7b9-abcde"}}, {}}};
  EXPECT_THAT(
      view_lines(objects, "", kViewTime, {}),
      ::testing::ElementsAre(
          "  ..  dynamomodel/bad (12 s)", "        Found 0 ready endpoint(s) out of 2 total:",
          "        my-deployment-worker-5d4f8c7b9-abcde: SourceNotFound: s3://b/nothing:",
          "        nothing is there\\x1b[2J", "  ok  deployment/d  1 of 1 pods available",
          "  ok  pod/dynamo-operator-controller-manager-5d4f8c7b9-abcde"));
}

TEST(ViewText, NeverExceedsTheScreen) {
  ObjectWatch::Objects objects = kObjects;
  for (const std::size_t length : {10U, 70U, 900U}) {
    objects[{"Pod", {"", std::string(length, 'n')}}] = {
        {Progress::kWaiting, "why: " + std::string(length, 'x') + " \u00e4 end"}, kStart};
  }
  for (std::size_t columns = 1; columns <= 100; ++columns) {
    for (std::size_t rows = 1; rows <= 24; ++rows) {
      const auto lines = view_lines(objects, "", kViewTime, {columns, rows});
      ASSERT_LE(lines.size(), rows);
      for (const std::string& line : lines) ASSERT_LE(line.size(), columns);
    }
  }
}

TEST(ViewText, CharactersAreNotCutInTwo) {
  const ObjectWatch::Objects objects = {
      {{"Pod", {"", "p"}}, {{Progress::kReady, "\u00e4\u00e4"}, kStart}}};
  EXPECT_THAT(view_lines(objects, "", kViewTime, {.columns = 14, .rows = 5}),
              ::testing::ElementsAre("  ok  pod/p  "));
}

}  // namespace
}  // namespace dynamod::cli
