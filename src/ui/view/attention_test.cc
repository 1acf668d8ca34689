// Tests when a worker is named for a copy that others hold in its place.
#include "ui/view/attention.h"

#include <gtest/gtest.h>

#include "kinds/names.h"

namespace dynamod::view {
namespace {

TEST(Attention, NamesAWorkerThatLacksAPublishedVersionWhichOthersHave) {
  for (const auto& [reason, seconds, others, items] :
       {std::tuple("LoadFailed", 0, 1, 1U), std::tuple("LoadFailed", 0, 0, 0U),
        std::tuple("Loading", 31, 1, 1U), std::tuple("Loading", 29, 1, 0U)}) {
    const auto model = std::make_shared<kinds::DynamoModel>();
    model->metadata.annotations.emplace(kinds::kPublisherAnnotation, "acme");
    model->status.ready_endpoints = others;
    model->status.endpoints.push_back({.pod_name = "w", .reason = reason, .since = WallTime()});
    const Observation seen{.time = WallTime() + std::chrono::seconds(seconds),
                           .models = {model, model}};
    EXPECT_EQ(attention_of({}, seen, {}, {}).size(), items) << reason << seconds;
  }
}

TEST(Attention, PutsWarningsAboutAnswersAfterOtherProblems) {
  View view;
  view.models = {{.name = "a", .health = Health::kReady, .warnings = {"one", "canary: two"}},
                 {.name = "b", .health = Health::kDegraded},
                 {.name = "c", .health = Health::kReady}};
  const std::vector<Attention> items = attention_of(view, {}, {}, {});
  ASSERT_EQ(items.size(), 2);
  EXPECT_EQ(items[1].name, "a");
  EXPECT_EQ(items[1].message, "one; also, canary: two");
}

TEST(Attention, AsksForAStartOnlyOfAnEngineOutsideThePod) {
  View view;
  view.workers = {{.name = "w", .sickness = "down"}};
  for (const bool has_engine : {false, true}) {
    const auto pod = std::make_shared<kube::Pod>();
    pod->metadata.name = "w";
    pod->spec.containers.push_back({.name = "dynamod-agent"});
    if (has_engine) pod->spec.containers.push_back({.name = "main"});
    Observation seen;
    seen.workers.emplace().push_back(pod);
    const std::string advice = attention_of(view, seen, {}, {}).at(0).message;
    EXPECT_EQ(advice.contains("start it again yourself"), !has_engine) << advice;
  }
}

TEST(Attention, NamesAWorkerWhoseDiskFailsWhileItsModelIsReady) {
  using enum kube::ConditionStatus;
  for (const auto& [reason, ready, items] :
       {std::tuple("VolumeFailed", kTrue, 1U), std::tuple("CapacityExceeded", kTrue, 1U),
        std::tuple("VolumeFailed", kFalse, 0U), std::tuple("Unloading", kTrue, 0U),
        std::tuple("Loading", kTrue, 0U)}) {
    const auto model = std::make_shared<kinds::DynamoModel>();
    model->status.conditions.push_back({.type = "Ready", .status = ready});
    model->status.ready_endpoints = 1;
    model->status.endpoints.push_back({.pod_name = "w", .reason = reason, .since = WallTime()});
    const Observation seen{.time = WallTime() + std::chrono::hours(1), .models = {model}};
    EXPECT_EQ(attention_of({}, seen, {}, {}).size(), items) << reason;
  }
}

}  // namespace
}  // namespace dynamod::view
