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
