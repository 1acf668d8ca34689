// When `add` gives up, and what it shows for few and for many workers.
#include "ui/overview/add_progress.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace dynamod::overview {
namespace {

using namespace std::chrono_literals;

view::Model loading_model(std::size_t workers) {
  view::Model model{.reason = "Loading",
                    .summary = "Loading.",
                    .total_endpoints = static_cast<std::int32_t>(workers)};
  for (std::size_t i = 0; i < workers; ++i)
    model.copies.push_back({.worker = fmt::format("w{}", i), .state = view::CopyState::kWaiting});
  return model;
}

// -1 if it still waits after an hour.
int seconds_until_failure(const view::View& view, const std::string& reason) {
  AddJudge judge;
  const view::Model model{.health = view::Health::kFailed, .reason = reason};
  for (int second = 0; second < 3600; ++second) {
    if (judge.judge(view, model, SteadyTime() + second * 1s) == AddOutcome::kFailed) return second;
  }
  return -1;
}

TEST(AddJudge, WaitsOnlyWhileWaitingCanHelp) {
  const view::View starting{.workers = {{.is_ready = false}}, .gateways = {{.is_ready = false}}};
  for (const auto& [reason, alone, while_pods_start] : {std::tuple{"SourceNotFound", 0, 0},
                                                        {"NameConflict", 0, 0},
                                                        {"LoadsFailing", 0, 0},
                                                        {"NoStatus", 0, 0},
                                                        {"Idle", 0, 0},
                                                        {"SourceUnavailable", 35, 35},
                                                        {"NoEndpoints", 5, -1},
                                                        {"NotEnoughWorkers", 5, -1},
                                                        {"NoGateway", 5, -1},
                                                        {"Unreachable", -1, -1}}) {
    EXPECT_EQ(seconds_until_failure({}, reason), alone) << reason;
    EXPECT_EQ(seconds_until_failure(starting, reason), while_pods_start) << reason;
  }
}

TEST(AddJudge, AcceptsAnIdleModelAndWaitsForOneThatWakesItsWorkers) {
  AddJudge judge;
  const view::Model edited{.health = view::Health::kProgressing, .reason = "Waking"};
  EXPECT_EQ(judge.judge({}, edited, SteadyTime()), AddOutcome::kWaiting);
  EXPECT_EQ(judge.judge({}, edited, SteadyTime() + 1h), AddOutcome::kWaiting);
  const view::Model unchanged{.health = view::Health::kIdle, .reason = "Idle"};
  EXPECT_EQ(judge.judge({}, unchanged, SteadyTime()), AddOutcome::kReady);
}

TEST(AddJudge, WaitsForTheCheckOfAModelOnDemand) {
  AddJudge judge;
  view::Model model{
      .policy = "OnDemand", .health = view::Health::kReady, .has_pending_request = true};
  EXPECT_EQ(judge.judge({}, model, SteadyTime()), AddOutcome::kWaiting);
  model.has_pending_request = false;
  EXPECT_EQ(judge.judge({}, model, SteadyTime()), AddOutcome::kReady);
  EXPECT_THAT(std::string(ready_text(model)), ::testing::HasSubstr("not checked"));
  model.digest = "sha256:ab";
  EXPECT_EQ(ready_text(model), "is ready");
}

TEST(AddJudge, DoesNotWaitForWorkersWhoseContainersFail) {
  AddJudge judge;
  view::Model model{.serves = true, .reason = "PodNotReady"};
  EXPECT_EQ(judge.judge({}, model, SteadyTime()), AddOutcome::kWaiting);
  model.lacks_only_failing_workers = true;
  EXPECT_EQ(judge.judge({}, model, SteadyTime()), AddOutcome::kWaiting);
  EXPECT_EQ(judge.judge({}, model, SteadyTime() + 5s), AddOutcome::kReady);
  EXPECT_THAT(std::string(ready_text(model)), ::testing::HasSubstr("containers fail"));
}

TEST(AddJudge, WaitsForARolloutThatReplacesFailingWorkersUnlessItStalls) {
  AddJudge judge;
  const view::Model model{
      .serves = true, .reason = "PodNotReady", .lacks_only_failing_workers = true};
  const view::View view{
      .workers = {{.is_ready = true}, {.keeps_crashing = true, .is_superseded = true}}};
  EXPECT_EQ(judge.judge(view, model, SteadyTime()), AddOutcome::kWaiting);
  EXPECT_EQ(judge.judge(view, model, SteadyTime() + 4min), AddOutcome::kWaiting);
  EXPECT_EQ(judge.judge(view, model, SteadyTime() + 5min), AddOutcome::kReady);
}

TEST(AddJudge, FailsWhenTheRetryFailsToo) {
  AddJudge judge;
  const view::Model failed{.health = view::Health::kFailed, .reason = "LoadFailed"};
  EXPECT_EQ(judge.judge({}, failed, SteadyTime()), AddOutcome::kWaiting);
  EXPECT_EQ(judge.judge({}, loading_model(1), SteadyTime() + 40s), AddOutcome::kWaiting);
  EXPECT_EQ(judge.judge({}, failed, SteadyTime() + 50s), AddOutcome::kFailed);
  EXPECT_EQ(judge.judge({}, {.health = view::Health::kReady}, SteadyTime() + 60s),
            AddOutcome::kReady);
}

TEST(ProgressBars, ShowEachWorkersDownload) {
  view::Model model = loading_model(3);
  model.ready_endpoints = 1;
  model.copies[0].state = view::CopyState::kLoaded;
  model.copies[1] = {.worker = "w1",
                     .state = view::CopyState::kFetching,
                     .bytes_done = 5'000'000,
                     .bytes_total = 10'000'000,
                     .bytes_per_second = 2'000'000};
  EXPECT_EQ(progress_bars(model, 4), R"(1/3 ready. Loading.
  w0   [====================] loaded
  w1   [========            ] fetching 5.0 MB of 10.0 MB, 2.0 MB/s
  w2   [                    ] waiting
)");
}

TEST(ProgressBars, FitTheScreenAndPutFailuresFirst) {
  view::Model model = loading_model(200);
  model.copies[0].state = view::CopyState::kLoaded;
  model.copies[100].state = view::CopyState::kVerifying;
  model.copies[199] = {.worker = "w199", .state = view::CopyState::kFailed, .reason = "LoadFailed"};
  EXPECT_EQ(progress_bars(model, 4), R"(0/200 ready. Loading.
  w199   [                    ] failed: LoadFailed
  w100   [==================  ] verifying
  and 198 more: 197 waiting, 1 loaded
)");
}

TEST(ProgressSteps, ReportEachStepOnce) {
  ProgressSteps steps;
  view::Model model = loading_model(2);
  EXPECT_EQ(steps.since_last(model), "w0: waiting\nw1: waiting\n");
  model.copies[1].state = view::CopyState::kFetching;
  EXPECT_EQ(steps.since_last(model), "w1: fetching\n");
  model.copies[1].bytes_done = 100;
  EXPECT_EQ(steps.since_last(model), "");
}

TEST(ProgressSteps, ReportManyWorkersByTenths) {
  ProgressSteps steps;
  view::Model model = loading_model(200);
  std::string log;
  for (view::Copy& copy : model.copies) {
    copy.state = view::CopyState::kLoaded;
    log += steps.since_last(model);
  }
  EXPECT_EQ(std::ranges::count(log, '\n'), 11);
  EXPECT_THAT(log, ::testing::EndsWith("20 waiting, 180 loaded\n200 workers: 200 loaded\n"));
}

}  // namespace
}  // namespace dynamod::overview
