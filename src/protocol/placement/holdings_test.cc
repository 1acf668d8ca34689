// Updates on the wire.
#include "protocol/placement/holdings.h"

#include <algorithm>

#include <gtest/gtest.h>

namespace dynamod::placement {
namespace {

TEST(Holdings, AnUpdateIsOneLineAndReadsBack) {
  const HoldingsUpdate update{
      .epoch = "e",
      .sequence = 7,
      .is_snapshot = true,
      .is_ready = true,
      .is_draining = true,
      .slots = {32, 8},
      .requests = 5,
      .kept_adapters = 1,
      .capabilities = {"carry"},
      .copies = {{{"u1", "s1", "r1"}, "line\nbreak", CopyState::kLoaded, true, 2, true},
                 {{"u2", "s2", ""}, "b", CopyState::kLoading, false, 1},
                 {{"u3", "s3", "r3"}, "c", CopyState::kGone, false, 0}},
      .base_model = "base",
      .progress = EngineProgress::kSuspect,
      .models = EngineModels{{"chat", "chat-v1"}, 10'000'000, {"sql"}},
      .work = WorkReport{9000,
                         2,
                         std::chrono::seconds(3),
                         kDefaultSpeeds,
                         {{1, UINT64_MAX}, {2}},
                         {{3}, {4}},
                         {5},
                         {3000, std::chrono::minutes(25)}},
      .engine = "vllm",
      .engine_version = "0.36"};
  const std::string line = encode_update(update);
  EXPECT_EQ(std::ranges::count(line, '\n'), 1);
  EXPECT_EQ(parse_update(line), update);
}

TEST(Holdings, ToleratesANewerAgent) {
  const auto update = parse_update(R"({"epoch":"e","new":1,"copies":[{"uid":"u","state":"x"}]})");
  ASSERT_TRUE(update);
  EXPECT_EQ(update->copies.at(0).state, CopyState::kGone);
}

TEST(Holdings, LimitsCounts) {
  const auto update = parse_update(R"({"epoch":"e","requests":-1,"kept":4294967296})");
  ASSERT_TRUE(update);
  EXPECT_EQ(update->requests, 0U);
  EXPECT_EQ(update->kept_adapters, 1'000'000U);
}

TEST(Holdings, LimitsTheWorkReportAndSkipsMalformedKeys) {
  const auto update = parse_update(
      R"({"epoch":"e","work":{"loadUs":9e15,"delayUs":-1,"prefillRate":-1,"blocks":"?","files":"AA"}})");
  ASSERT_TRUE(update);
  EXPECT_EQ(update->work, (WorkReport{.speeds = {.load = std::chrono::minutes(10)}}));
}

TEST(Holdings, RefusesWhatIsNoUpdate) {
  for (const char* line : {"", "[]", "{}", "{", R"({"epoch":"e","copies":[1]})",
                           R"({"epoch":"e","copies":[{"name":"a"}]})"}) {
    EXPECT_FALSE(parse_update(line)) << line;
  }
}

}  // namespace
}  // namespace dynamod::placement
