// The states that alerts depend on.
#include "controllers/model/status/model_gauges.h"

#include <gmock/gmock.h>

namespace dynamod::controllers::model {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

struct HealthCase {
  const char* name;
  ModelHealth expected;
  std::string reason = {};  // of Ready; empty if it is true
  std::string_view also_true = {};
  std::int32_t ready = 0;
  std::int32_t outdated = 0;
  kinds::PlacementPolicy policy = kinds::PlacementPolicy::kAll;
  bool is_accepted = true;
  bool suspend = false;
};

kinds::DynamoModel model_in(const HealthCase& one) {
  kinds::DynamoModel model;
  model.spec.model_type = kinds::ModelType::kLora;
  model.spec.placement = kinds::Placement{.policy = one.policy};
  model.spec.suspend = one.suspend;
  model.status.ready_endpoints = one.ready;
  model.status.outdated_endpoints = one.outdated;
  if (one.is_accepted)
    model.status.accepted = {.model_name = "m", .source_hash = "h", .revision = "r"};
  model.status.conditions = {
      {.type = std::string(kinds::kReadyCondition),
       .status = one.reason.empty() ? kube::ConditionStatus::kTrue : kube::ConditionStatus::kFalse,
       .reason = one.reason},
      {.type = std::string(one.also_true), .status = kube::ConditionStatus::kTrue}};
  return model;
}

TEST(HealthOf, IsUnavailableOnlyIfNothingServesAndThatIsNotWanted) {
  using enum ModelHealth;
  constexpr auto kOnDemand = kinds::PlacementPolicy::kOnDemand;
  const std::vector<HealthCase> cases = {
      {.name = "ready", .expected = kReady, .ready = 2},
      {.name = "stale source", .expected = kDegraded, .also_true = kinds::kFetchFailedCondition},
      {.name = "some workers", .expected = kDegraded, .reason = "NotReady", .ready = 1},
      {.name = "paused update", .expected = kDegraded, .reason = "NoReadyEndpoints", .outdated = 2},
      {.name = "failed source", .expected = kUnavailable, .reason = "NoReadyEndpoints"},
      {.name = "suspended", .expected = kInactive, .reason = "NoReadyEndpoints", .suspend = true},
      {.name = "suspended and ready", .expected = kReady, .suspend = true},
      {.name = "no replicas", .expected = kInactive, .reason = "ScaledToZero"},
      {.name = "bad edit", .expected = kDegraded, .reason = "SourceNotFound", .policy = kOnDemand},
      {.name = "never resolved",
       .expected = kUnavailable,
       .reason = "SourceNotFound",
       .policy = kOnDemand,
       .is_accepted = false},
      {.name = "failing", .expected = kUnavailable, .reason = "LoadsFailing", .policy = kOnDemand},
      {.name = "failed update", .expected = kDegraded, .also_true = "Degraded"},
      {.name = "no gateway", .expected = kUnavailable, .reason = "NoGateway", .policy = kOnDemand},
  };
  for (const HealthCase& one : cases) {
    const kinds::DynamoModel model = model_in(one);
    EXPECT_EQ(health_of(model, model.status).model, one.expected) << one.name;
  }
}

TEST(HealthOf, CountsACanaryApartFromItsModel) {
  kinds::DynamoModel model = model_in({.name = "", .expected = ModelHealth::kReady});
  EXPECT_EQ(health_of(model, model.status).canary, CanaryHealth::kNone);
  model.spec.canary.emplace();
  EXPECT_EQ(health_of(model, model.status).canary, CanaryHealth::kNotReady);
  EXPECT_EQ(health_of(model, model.status).model, ModelHealth::kReady);
  model.status.conditions.back().type = kinds::kCanaryReadyCondition;
  EXPECT_EQ(health_of(model, model.status).canary, CanaryHealth::kReady);
  model.metadata.deletion_timestamp = WallTime{};
  EXPECT_EQ(health_of(model, model.status).canary, CanaryHealth::kNone);
  EXPECT_EQ(health_of(model, model.status).model, ModelHealth::kInactive);
}

TEST(ModelGauges, HaveEveryStateFromTheFirstModelOn) {
  Metrics metrics;
  ModelGauges gauges(metrics);
  const auto has = [](const std::string& name, const std::string& state, int count) {
    return HasSubstr(name + R"({namespace="ns",state=")" + state + "\"} " + std::to_string(count));
  };
  gauges.set({"ns", "a"}, Health{.model = ModelHealth::kReady});
  EXPECT_THAT(metrics.text(),
              AllOf(has("dynamod_models", "ready", 1), has("dynamod_models", "unavailable", 0),
                    has("dynamod_canaries", "not_ready", 0)));

  gauges.set({"ns", "a"}, Health{.canary = CanaryHealth::kNotReady});
  gauges.set({"ns", "b"}, Health{});
  gauges.set({"ns", "c"}, Health{});
  gauges.set({"ns", "c"}, std::nullopt);
  EXPECT_THAT(metrics.text(),
              AllOf(has("dynamod_models", "ready", 0), has("dynamod_models", "unavailable", 2),
                    has("dynamod_canaries", "not_ready", 1)));

  gauges.clear();
  EXPECT_THAT(metrics.text(), AllOf(has("dynamod_models", "unavailable", 0),
                                    has("dynamod_canaries", "not_ready", 0)));
}

TEST(HealthOf, HasAReasonOnlyForAProblem) {
  for (const auto& [reason, named] : {std::pair("SourceNotFound", "SourceNotFound"),
                                      {"Resolving", ""},
                                      {"ScaledToZero", ""},
                                      {"", ""}}) {
    kinds::DynamoModel model = model_in({.name = "", .expected = {}, .reason = reason});
    model.spec.canary.emplace();
    model.status.conditions.back() = {
        .type = "CanaryReady", .status = kube::ConditionStatus::kFalse, .reason = "NoEffect"};
    EXPECT_EQ(health_of(model, model.status).reason, named) << reason;
    EXPECT_EQ(health_of(model, model.status).canary_reason, "NoEffect");
  }
}

TEST(ModelGauges, NameABoundedNumberOfFailingModels) {
  Metrics metrics;
  ModelGauges gauges(metrics);
  const auto named = [&metrics] {
    const std::string text = metrics.text();
    const std::string_view start = "dynamod_failing_model{name=\"";
    std::string names;
    for (auto at = text.find(start); at != std::string::npos; at = text.find(start, at + 1))
      names += text[at + start.size()];
    return names;
  };
  for (char name = 'z'; name >= 'a'; --name)
    gauges.set({"ns", {name}}, Health{.reason = "NoGateway"});
  EXPECT_EQ(named(), "abcdefghij");
  gauges.set({"ns", "a"}, Health{.model = ModelHealth::kReady});
  gauges.set({"ns", "b"}, std::nullopt);
  gauges.set({"ns", "c"}, Health{.reason = "LoadsFailing"});
  gauges.set({"ns", "y"}, Health{.model = ModelHealth::kDegraded, .reason = "UpdateFailed"});
  gauges.set({"ns", "z"}, Health{.model = ModelHealth::kReady, .canary_reason = "NoEffect"});
  EXPECT_EQ(named(), "cdefghijklyz");
  EXPECT_THAT(
      metrics.text(),
      HasSubstr(R"({name="c",namespace="ns",reason="LoadsFailing",state="unavailable"} 1)"));
  gauges.clear();
  EXPECT_EQ(named(), "");
}

}  // namespace
}  // namespace dynamod::controllers::model
