// Requests that wait behind others for a download or a host slot.
#include <chrono>
#include <deque>
#include <string>
#include <vector>

#include "agent/demand/demand_fixture.h"
#include "agent/demand/load_line.h"
#include "agent/queue/waiting_requests.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/stage.h"
#include "protocol/worker/ensure.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(MayBeginLoad, OnlyAFewLoadsAreAheadOfTheEngine) {
  struct Case {
    const char* name;
    NextLoad next;
    LoadCounts counts;
    bool begins;
  };

  constexpr LoadCounts kDownloading{kDemandDownloadsMax, kDemandDownloadsMax, kDemandDownloadsMax};
  constexpr LoadCounts kWaiting{kActiveLoadsMax, kActiveLoadsMax};
  for (const Case& one : {
           Case{"the first", {}, {}, true},
           Case{"beside many downloads", {}, kDownloading, false},
           Case{"from the disk, beside those", {.needs_download = false}, kDownloading, true},
           Case{"behind many that wait for slots", {.needs_download = false}, kWaiting, false},
           Case{"beside downloads that hang", {}, {.begun = 100}, true},
           Case{"a caller that cannot wait", {.can_wait = false}, kWaiting, true},
           Case{"at the limit", {.can_wait = false}, {.begun = kDemandLoadsMax}, false},
           Case{"a small tenant at the limit",
                {.is_of_small_tenant = true},
                {.begun = kDemandLoadsMax},
                true},
           Case{"a full cache", {.is_of_small_tenant = true}, {.is_disk_full = true}, false},
       }) {
    EXPECT_EQ(may_begin_load(one.next, one.counts), one.begins) << one.name;
  }
}

// Both host slots have a copy with one long request.
class TurnsTest : public DemandTest {
 protected:
  TurnsTest() : running_{begin(model("a")), begin(model("b"))} {}

  ~TurnsTest() override { loop.await(callers.stop()); }

  // The request's ID for a recall is its adapter's name.
  Pending queue(const std::string& name) {
    CarriedRequest request = model(name);
    request.waiting = &requests_.emplace_back(&adapters->work().waiting(), loop, name);
    return begin(request);
  }

  [[nodiscard]] placement::QueueReport queue_report() {
    return adapters->work().waiting().report(loop.now());
  }

  std::vector<Pending> running_;
  std::deque<WaitingRequest> requests_;
};

TEST_F(TurnsTest, AWaitForAHostSlotOutlastsTheHoldAndIsReported) {
  const Pending cold = queue("cold");
  loop.run_for(25min);
  EXPECT_EQ(word_of(cold), "waiting");
  EXPECT_EQ(queue_report(), (placement::QueueReport{1, 25min}));
  running_.clear();
  loop.run_for(1s);
  EXPECT_EQ(word_of(cold), "fetch");
  EXPECT_GE(requests_.back().waited(), 25min);
  EXPECT_EQ(queue_report().waiting, 0);
}

TEST_F(TurnsTest, MoreAdaptersThanMayLoadAtOnceAreAllServed) {
  std::vector<Pending> waiting;
  for (std::size_t count = 0; count < kDemandLoadsMax + 20; ++count)
    waiting.push_back(queue("m" + std::to_string(count)));
  EXPECT_EQ(array_in(listing(), "loading").size(), kActiveLoadsMax);
  running_.clear();
  for (const Pending& one : waiting) {
    loop.run_for(1s);
    ASSERT_EQ(word_of(one), "fetch");
    one->reset();
  }
}

TEST_F(TurnsTest, RecalledRequestsLeaveNoLoadBehind) {
  std::vector<Pending> waiting;
  for (int count = 0; count < 40; ++count) waiting.push_back(queue("m" + std::to_string(count)));
  for (int count = 0; count < 39; ++count)
    adapters->work().waiting().recall("m" + std::to_string(count));
  loop.run_for(1s);
  EXPECT_EQ(waiting.front()->value().error().cause, placement::Refusal::Cause::kRecalled);
  running_.pop_back();
  loop.run_for(1s);
  EXPECT_EQ(word_of(waiting.back()), "fetch");
  EXPECT_THAT(in_engine(), ElementsAre("a", "m39"));
  EXPECT_THAT(array_in(listing(), "loading"), IsEmpty());
}

TEST_F(TurnsTest, SlowLoadsAheadAreATurnButOneThatHangsIsNot) {
  running_.clear();
  engine.latency = 20s;
  std::vector waiting{queue("c"), queue("d"), queue("e")};
  for (const Pending& one : waiting) {
    loop.run_for(21s);
    ASSERT_EQ(word_of(one), "fetch");
    one->reset();
  }
  engine.latency = 4min;
  waiting = {queue("f"), queue("g")};
  loop.run_for(kHoldDefault + 2s);
  for (const Pending& one : waiting) EXPECT_EQ(word_of(one), "loading");
}

TEST_F(TurnsTest, AnEnsureWaitsItsTurnOnlyForAGatewayThatAsksForStages) {
  const auto ensure = [this](const std::string& name, bool asks_for_stages) {
    const CarriedRequest wanted = model(name);
    http::Headers headers = worker::ensure_headers({.name = name,
                                                    .uid = wanted.version.uid,
                                                    .uri = wanted.uri,
                                                    .revision = wanted.version.revision,
                                                    .hold = 10s,
                                                    .is_canary = false});
    headers.remove(placement::kTrialHeader);
    if (asks_for_stages) headers.add(std::string(placement::kReportStagesHeader), "body");
    return begin_call({"POST", std::string(placement::kEnsurePath), std::move(headers)});
  };
  const auto released = ensure("c", false);
  const auto current = ensure("d", true);
  loop.run_for(10min);
  EXPECT_EQ(released->value().status, 503);
  running_.clear();
  loop.run_for(1s);
  EXPECT_EQ(current->value().status, 200);
  EXPECT_GE(std::stoi(current->value().headers.get(placement::kQueuedHeader)), 600'000);
}

TEST_F(TurnsTest, KeptCopiesInEverySlotRefuseAtOnce) {
  running_.clear();
  keep(model("a"));
  keep(model("b"));
  EXPECT_EQ(queue("cold")->value().error().cause, placement::Refusal::Cause::kSlotsKept);
}

}  // namespace
}  // namespace dynamod::agent
