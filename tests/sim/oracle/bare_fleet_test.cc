// The oracle itself, on jobs whose times can be worked out by hand.
#include "sim/oracle/bare_fleet.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "base/seconds.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

double start_of(const JobResult& job, std::size_t number) {
  return to_seconds(job.verdicts[number].first_output.value() - job.begun);
}

double bare_seconds(const Workload& workload) {
  return to_seconds(run_on_bare_engines(workload, 1h).took);
}

TEST(BareFleet, RunsAsManySequencesAsItMay) {
  EXPECT_NEAR(bare_seconds({.sequences = 4, .asks = std::vector<Ask>(12, {"", 10min})}), 1800, 1);
}

TEST(BareFleet, PassesOverARequestWithoutABatchSlot) {
  const JobResult job = run_on_bare_engines(
      {.slots = {.host = 2, .batch = 1},
       .asks = {{"a", 10s}, {.adapter = "b", .at = 1s}, {.adapter = "a", .answer = 60s, .at = 9s}}},
      1h);
  EXPECT_NEAR(start_of(job, 2), 9, 0.1);
  EXPECT_NEAR(start_of(job, 1), 69, 0.1);
}

TEST(BareFleet, LoadsAndPrefillsDelayOtherAnswers) {
  Workload workload{.slots = {.host = 1, .batch = 1}, .asks = {{"", 100s}}};
  for (int i = 0; i < 20; ++i)
    workload.asks.push_back({.adapter = i % 2 == 0 ? "a" : "b", .at = 2s * i});
  EXPECT_NEAR(bare_seconds(workload), 102.15, 0.1);
  workload.asks.push_back({.prompt_bytes = 1'000'000, .at = 50s});
  EXPECT_NEAR(bare_seconds(workload), 109.65, 0.1);
}

TEST(BareFleet, ATerminatingPodHasItsGracePeriod) {
  Workload workload{.asks = {{"", 50s}, {"", 100s}}};
  workload.roll_workers(8s, 0s);
  const JobResult job = run_on_bare_engines(workload, 60s);
  EXPECT_EQ(job.verdicts[0].failure, "");
  EXPECT_EQ(job.verdicts[1].failure, "cut");
  EXPECT_NEAR(to_seconds(job.took), 170, 0.1);
}

TEST(BareFleet, AClientThatLeavesFreesItsSequence) {
  testing::SimLoop loop;
  BatchScheduler engine(loop, {.host = 1, .batch = 1}, 1);
  EngineRun first_run;
  EngineRun second_run;
  std::optional<BatchScheduler::Sequence> first;
  first.emplace(engine, BatchScheduler::Request{.tokens = 1000}, first_run);
  const BatchScheduler::Sequence second(engine, {.tokens = 10}, second_run);
  loop.run_for(2010ms);
  EXPECT_TRUE(engine.metrics().contains("running 1\nvllm:num_requests_waiting 1\n"));
  EXPECT_TRUE(engine.metrics().contains("generation_tokens_total 80\n"));
  first.reset();
  loop.run_for(1s);
  EXPECT_TRUE(second.is_complete());
  EXPECT_TRUE(engine.metrics().contains("generation_tokens_total 90\n"));
}

}  // namespace
}  // namespace dynamod::sim
