// How the annotation follows the spec, and when it is written.
#include "controllers/model/planning/tracking.h"

#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"

namespace dynamod::controllers::model {
namespace {

std::optional<kinds::ModelSource> source_at(const std::string& path) {
  if (path.empty()) return std::nullopt;
  return kinds::ModelSource{.uri = "s3://b/" + path};
}

HistoryRecord record_at(const std::string& path, bool served = false,
                        const std::string& last_good = "") {
  return {.uid = "model-uid",
          .source = source_at(path),
          .generation = 1,
          .served = served,
          .last_good = source_at(last_good),
          .digests = std::vector<std::string>()};
}

ModelWorld tracked_world(ModelBuilder model, const std::optional<HistoryRecord>& stored,
                         std::vector<EndpointBuilder> workers = {}) {
  if (stored) model.annotated(std::string(kinds::kHistoryAnnotation), encode_history(*stored));
  ModelWorld world = world_of(model, applied_for(model), std::move(workers));
  world.history = describe_history(world, {});
  return world;
}

TEST(HistoryAnnotation, IsReadOnlyInItsOwnFormatAndOnItsOwnModel) {
  const auto read = [](const std::string& text) {
    return history_of(lora("x").annotated(std::string(kinds::kHistoryAnnotation), text).get());
  };
  EXPECT_EQ(read(R"({"format":1,"uid":"model-uid","source":{"uri":"s3://b/2"},"generation":1,)"
                 R"("lastGood":{"uri":"s3://b/1"}})"),
            record_at("2", false, "1"));
  for (const char* text :
       {"", "{", "[]", R"({"uid":"model-uid"})", R"({"format":2,"uid":"model-uid"})",
        R"({"format":1,"uid":"a-copied-manifest"})",
        R"({"format":1,"uid":"model-uid","source":1})"})
    EXPECT_FALSE(read(text)) << text;
}

TEST(DescribeHistory, FollowsTheSpec) {
  struct Case {
    HistoryRecord stored;
    std::string spec;
    HistoryRecord next;
    std::optional<bool> replaced_was_served;
  };

  const Case cases[] = {
      {record_at("1"), "1", record_at("1"), std::nullopt},
      {record_at("1"), "2", record_at("2"), false},
      {record_at("1", true), "2", record_at("2", false, "1"), true},
      {record_at("2", false, "1"), "3", record_at("3", false, "1"), false},
      {record_at("2", false, "1"), "1", record_at("1", true), false},
      {record_at("", false, "1"), "2", record_at("2", false, "1"), std::nullopt},
  };
  for (const Case& one : cases) {
    SCOPED_TRACE(encode_history(one.stored) + " to " + one.spec);
    const HistoryView view =
        tracked_world(lora("x").from("s3://b/" + one.spec), one.stored).history;
    EXPECT_EQ(view.record, one.next);
    ASSERT_EQ(view.replaced.has_value(), one.replaced_was_served.has_value());
    if (!view.replaced) continue;
    EXPECT_EQ(view.replaced->source, one.stored.source);
    EXPECT_EQ(view.replaced->served, one.replaced_was_served);
  }
}

TEST(DescribeHistory, TakesTheFirstSourcesFateAndDigestFromTheStatus) {
  kinds::DynamoModel model = lora("x").from("s3://b/2").seen("w-0", "Loaded", "s3://b/1").get();
  model.status.endpoints.at(0).digest = "sha256:11";
  EXPECT_EQ(tracked_world(ModelBuilder(model), record_at("1")).history.replaced,
            (kinds::PastSource{*source_at("1"), "sha256:11", true}));
  // One copy does not complete an update.
  EXPECT_FALSE(
      tracked_world(ModelBuilder(model), record_at("1", false, "0")).history.replaced->served);
}

TEST(DescribeHistory, AnOnDemandSourceThatGatewaysServeBecomesTheLastGoodOne) {
  kinds::DynamoModel model = lora("x").from("s3://b/3").get();
  model.spec.placement.emplace().policy = kinds::PlacementPolicy::kOnDemand;
  for (const std::string accepted : {"1", "2"}) {
    model.status.accepted = {.source_hash = source_hash("s3://b/" + accepted), .revision = "r"};
    const HistoryView view = tracked_world(ModelBuilder(model), record_at("2", false, "1")).history;
    EXPECT_EQ(view.record, record_at("3", false, accepted));
    EXPECT_EQ(view.replaced->served, accepted == "2");
  }
}

TEST(DescribeHistory, AnInvalidSourceReplacesTheLastOneButIsNotStored) {
  ModelWorld world = tracked_world(lora("x").from("nonsense"), record_at("1", true));
  world.problems.push_back({.path = "spec.source.uri"});
  const HistoryView view = describe_history(world, {});
  EXPECT_EQ(view.record, record_at("", false, "1"));
  EXPECT_TRUE(view.replaced);
  EXPECT_FALSE(view.last_good);
}

TEST(PlanHistory, WritesThatTheFirstSourceServedOnlyBeforeTheStatusForgetsIt) {
  const ModelBuilder model = lora("x").seen("w-0", "Loaded", "s3://b/x");
  const auto written = [&](std::vector<EndpointBuilder> workers) {
    return decide(tracked_world(model, record_at("x"), std::move(workers)), kPlanTime)
        .write_history;
  };
  EXPECT_FALSE(written({worker("w-0").lists("x")}));
  EXPECT_EQ(written({}), record_at("x", true));
}

TEST(PlanHistory, DropsTheLastGoodSourceWhenEveryWorkerThatAnswersIsUpdated) {
  const auto written = [](const EndpointBuilder& second) {
    return decide(tracked_world(lora("x"), record_at("x", false, "1"),
                                {worker("w-0").lists("x", "s3://b/x"), second}),
                  kPlanTime)
        .write_history;
  };
  EXPECT_FALSE(written(worker("w-1")));
  EXPECT_FALSE(written(worker("w-1").lists("x", "s3://b/1")));
  EXPECT_EQ(written(worker("w-1").lists("x", "s3://b/x")), record_at("x", true));
  EXPECT_EQ(written(worker("w-1").with([](TestEndpoint& view) { view.callable = false; })),
            record_at("x", true));
}

TEST(PlanHistory, AModelOfAnOlderOperatorWaitsForItsTurn) {
  ModelWorld world = tracked_world(lora("x"), std::nullopt);
  world.history.adopt_at = kNow + std::chrono::seconds(1);
  const Decided early = decide(world, kPlanTime);
  EXPECT_FALSE(early.write_history);
  EXPECT_EQ(early.agenda.recheck_at, world.history.adopt_at);
  world.history.adopt_at = kNow;
  EXPECT_EQ(decide(world, kPlanTime).write_history, record_at("x"));
}

}  // namespace
}  // namespace dynamod::controllers::model
