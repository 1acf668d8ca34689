#include "ui/overview/model_set_wait.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/clock.h"
#include "ui/view/view.h"

namespace dynamod::overview {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;
using SetState = AwaitedModel::State;

view::View view_of_set(std::size_t models, const std::string& reason) {
  view::View view;
  for (std::size_t i = 0; i < models; ++i) {
    view.models.push_back({.ns = "n",
                           .name = fmt::format("m{:04}", i),
                           .base = "b",
                           .health = view::Health::kFailed,
                           .reason = reason,
                           .summary = "No worker is ready."});
  }
  return view;
}

ModelSetWait wait_for_set(const view::View& view) {
  std::vector<AwaitedModel> models;
  models.reserve(view.models.size());
  for (const view::Model& model : view.models) models.push_back({.name = model.name});
  return {"n", std::move(models)};
}

TEST(ModelSetWait, WaitsOnlyForStartingWorkersOfTheModelsBase) {
  const view::Worker ready{.base = "b", .is_ready = true};
  const view::Worker starting{.base = "b"};
  const view::Worker crashing{.base = "b", .keeps_crashing = true};
  const view::Worker other{.base = "c"};

  struct Row {
    const char* reason;
    std::vector<view::Worker> workers;
    SetState state;
  };

  const Row rows[] = {{"NoReadyEndpoints", {starting}, SetState::kWaiting},
                      {"NoReadyEndpoints", {crashing}, SetState::kFailed},
                      {"NoReadyEndpoints", {crashing, starting}, SetState::kWaiting},
                      {"NoReadyEndpoints", {crashing, other}, SetState::kFailed},
                      {"PodNotReady", {ready, crashing}, SetState::kFailed},
                      {"NoEndpoints", {crashing}, SetState::kFailed},
                      {"NoEndpoints", {starting}, SetState::kWaiting},
                      {"NoEndpoints", {other}, SetState::kFailed}};
  for (const Row& row : rows) {
    view::View view = view_of_set(1, row.reason);
    view.workers = row.workers;
    ModelSetWait wait = wait_for_set(view);
    wait.take(view, SteadyTime());
    EXPECT_FALSE(wait.has_ended());
    wait.take(view, SteadyTime() + std::chrono::minutes(1));
    EXPECT_EQ(wait.models().front().state, row.state) << "row " << (&row - rows);
  }
}

TEST(ModelSetWait, SaysOnceWhatHoldsUpTheModels) {
  view::View view = view_of_set(2, "NoReadyEndpoints");
  view.workers = {{.name = "w", .base = "b", .problem = "exit code 2"},
                  {.name = "x", .base = "b", .problem = "exit code 2"}};
  ModelSetWait wait = wait_for_set(view);
  wait.take(view, SteadyTime());
  EXPECT_EQ(wait.new_lines(),
            "m0000: No worker is ready.\nm0001: No worker is ready.\nw: exit code 2\n");
  wait.take(view, SteadyTime());
  EXPECT_EQ(wait.new_lines(), "");
  EXPECT_EQ(cause_text(wait.models().front()), "No worker is ready.\n  w: exit code 2");
  EXPECT_THAT(wait.screen(24, 80),
              HasSubstr("  m0001   0/0   No worker is ready.\n  w: exit code 2\n"));
}

TEST(ModelSetWait, NoticesAModelThatWasDeletedOrReplaced) {
  view::View view = view_of_set(2, "NoReadyEndpoints");
  ModelSetWait wait = wait_for_set(view);
  view.models.pop_back();
  view.models.front().uid = "another";
  wait.take(view, SteadyTime());
  EXPECT_EQ(std::ranges::count(wait.models(), SetState::kDeleted, &AwaitedModel::state), 2);
}

TEST(ModelSetWait, ShowsThousandsInOneScreenAndElevenLines) {
  view::View view = view_of_set(2000, "NoReadyEndpoints");
  ModelSetWait wait = wait_for_set(view);
  wait.take(view, SteadyTime());
  EXPECT_EQ(std::ranges::count(wait.screen(23, 80), '\n'), 23);
  std::string log = wait.new_lines();
  for (std::size_t i = 0; i < view.models.size(); ++i) {
    view.models[i].health = view::Health::kReady;
    if (i % 100 != 99) continue;
    wait.take(view, SteadyTime());
    log += wait.new_lines();
  }
  EXPECT_TRUE(wait.has_ended());
  EXPECT_THAT(log, StartsWith("0 of 2000 models are ready.\n200 of 2000 models are ready.\n"));
  EXPECT_EQ(std::ranges::count(log, '\n'), 11);
}

}  // namespace
}  // namespace dynamod::overview
