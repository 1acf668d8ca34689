// Choices that depend on the agents' reports of their work, and on time.
#include "gateway/routing/balancer.h"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;

// Three workers. The first holds the adapter.
class BalancerTest : public ::testing::Test {
 protected:
  BalancerTest() {
    for (WorkerId id = 0; id < 3; ++id) {
      EXPECT_EQ(fleet_.add_worker("pod-" + std::to_string(id)), id);
      report(id, {.is_snapshot = true, .capabilities = {"carry"}});
    }
    report(0, {.copies = {{version_, "a"}}});
  }

  void report(WorkerId id, placement::HoldingsUpdate update) {
    update.epoch = "e";
    update.sequence = ++sequences_[id];
    update.is_ready = true;
    EXPECT_TRUE(fleet_.apply(id, update, now_ += 100ms));
  }

  void report_work(WorkerId id, placement::WorkReport work, std::uint32_t requests = 0) {
    report(id, {.requests = requests, .work = std::move(work)});
  }

  [[nodiscard]] Wanted adapter() const {
    return {.version = version_, .name = "a", .prompt = &prompt_, .is_movable = true};
  }

  [[nodiscard]] Wanted base() const {
    Wanted wanted = Wanted::base_model();
    wanted.prompt = &prompt_;
    return wanted;
  }

  WorkerRoute route(const Wanted& wanted) { return balancer_.route(wanted, {.now = now_}).value(); }

  // The requests that each worker gets, of `count` that stay open.
  std::vector<int> shares(int count) {
    std::vector<int> got(3);
    for (int sent = 0; sent < count; ++sent) ++got.at(route(base()).worker);
    return got;
  }

  FleetView fleet_;
  Balancer balancer_{fleet_};
  placement::Version version_{"uid-a", "source", "r1"};
  placement::Prompt prompt_{.size_bytes = 64'000};
  std::map<WorkerId, std::uint64_t> sequences_;
  SteadyTime now_{1h};
};

TEST_F(BalancerTest, AWorkerWithoutSamplesGetsItsShare) {
  report_work(0, {.speeds = {1'000'000}});
  report_work(1, {.speeds = {900'000}});
  EXPECT_EQ(shares(30), (std::vector{10, 10, 10}));
}

TEST_F(BalancerTest, ASlowWorkerPricesItselfOutUntilItsSamplesExpire) {
  report_work(0, {.speeds = {1'000'000}});
  report_work(1, {.speeds = {30'000}});
  EXPECT_EQ(shares(20), (std::vector{10, 0, 10}));
  report_work(1, {});
  EXPECT_EQ(shares(5), (std::vector{0, 5, 0}));
}

TEST_F(BalancerTest, AReportedQueueDrainsByTheClock) {
  report_work(0, {.queued_bytes = 640'000}, 1);
  report_work(1, {.delay = 5s}, 2);
  report_work(2, {}, 3);
  EXPECT_EQ(route(base()).worker, 2);
  now_ += 6s;
  EXPECT_EQ(route(base()).worker, 1);
  now_ += 6s;
  EXPECT_EQ(route(base()).worker, 0);
}

TEST_F(BalancerTest, AHugePromptThatIsRefusedLeavesNoQueue) {
  prompt_.size_bytes = 0;
  EXPECT_EQ(shares(3), (std::vector{1, 1, 1}));
  prompt_.size_bytes = 32'000'000;
  fleet_.finish(route(base()), AttemptResult::kInconclusive, now_);
  for (WorkerId id = 0; id < 3; ++id) report_work(id, {}, 1);
  prompt_.size_bytes = 0;
  EXPECT_EQ(shares(3), (std::vector{1, 1, 1}));
}

TEST_F(BalancerTest, APrefixThatAnotherGatewaySentAttractsTheNextTurn) {
  prompt_.blocks = {1, 2, 3};
  const placement::PromptScope scope({});
  report_work(1, {.blocks = {{scope.key_of(1), scope.key_of(2)}}}, 3);
  EXPECT_EQ(route(base()).worker, 1);
}

TEST_F(BalancerTest, AFailedBackgroundCopyPausesItsModelAndItsWorker) {
  report_work(0, {.delay = 60s}, 1);
  const std::optional<WorkerId> first = route(adapter()).background_copy;
  ASSERT_TRUE(first);
  const WorkerRoute copy = fleet_.open_copy(adapter(), *first, now_);
  EXPECT_EQ(route(adapter()).worker, 0);
  EXPECT_FALSE(route(adapter()).background_copy);
  fleet_.finish(copy, AttemptResult::kUnsent, now_);
  EXPECT_FALSE(route(adapter()).background_copy);
  now_ += 3s;
  EXPECT_EQ(route(adapter()).background_copy, 3 - *first);
}

TEST_F(BalancerTest, ABacklogMovesOnlyFromAWorkerThatStartsRequestsToALoadedCopy) {
  prompt_.size_bytes = 0;
  std::vector<WorkerRoute> open(60);
  for (WorkerRoute& one : open) one = route(adapter());
  EXPECT_FALSE(open[kBacklogMin - 1].is_backlog);
  std::size_t started = 0;
  const auto reconsider = [this, &open](std::size_t index) {
    return balancer_.reconsider(open[index], adapter(), {.now = now_});
  };
  const auto start_one = [&] { fleet_.note_first_token(open[started++]); };
  start_one();
  for (int count = 0; count < 5; ++count) EXPECT_FALSE(reconsider(59).background_copy);
  EXPECT_FALSE(reconsider(5).move);
  start_one();
  const Balancer::Relief relief = reconsider(59);
  EXPECT_FALSE(relief.move);
  ASSERT_TRUE(relief.background_copy);
  report(*relief.background_copy, {.copies = {{version_, "a"}}});
  EXPECT_FALSE(reconsider(59).move) << "no request has started since the last call";
  start_one();
  EXPECT_FALSE(reconsider(5).move) << "it is among the next";
  EXPECT_EQ(reconsider(59).move.value().worker, relief.background_copy);
}

}  // namespace
}  // namespace dynamod::gateway
