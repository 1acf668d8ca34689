// What a load may do to busy copies, by who waits for it.
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/demand/demand_fixture.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/refusal.h"
#include "protocol/worker/ensure.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Both slots have a copy with one long request.
class BusySlotsTest : public DemandTest {
 protected:
  using Call = std::shared_ptr<std::optional<http::Response>>;

  void fill() {
    running_ = {begin(model("a")), begin(model("b"))};
    engine.calls.clear();
  }

  CarriedRequest held_for(Duration hold, const std::string& name, const std::string& from = "") {
    CarriedRequest request = model(name, from);
    request.hold = hold;
    return request;
  }

  // The copies that take new requests.
  std::vector<std::string> open_copies() {
    std::vector<std::string> names;
    for (const auto& [engine_name, copy] : adapters->slots().table().all()) {
      if (copy->is_open()) names.push_back(copy->name);
    }
    return names;
  }

  static http::Request trial_of(const CarriedRequest& wanted, bool is_canary = false) {
    return {"POST", std::string(placement::kEnsurePath),
            worker::ensure_headers({.name = wanted.model,
                                    .uid = wanted.version.uid,
                                    .uri = wanted.uri,
                                    .revision = wanted.version.revision,
                                    .hold = 10s,
                                    .is_canary = is_canary})};
  }

  placement::Refusal refusal_in(const Call& call) {
    http::Response& response = call->value();
    const std::string body = loop.await(http::read_all(std::move(response.body), 4096)).value();
    return placement::read_refusal(response.status, response.headers, body).value();
  }

  std::vector<Pending> running_;
};

TEST_F(BusySlotsTest, ACopyReopensWhenTheLastWaiterOfALoadLeaves) {
  fill();
  const std::vector waiting{begin(held_for(2s, "cold")), begin(held_for(5s, "cold"))};
  loop.run_for(4s);
  EXPECT_EQ(word_of(waiting[0]), "loading");
  ASSERT_THAT(open_copies(), ElementsAre("b"));
  const Pending for_closed = begin(model("a"));
  loop.run_for(1001ms);
  EXPECT_THAT(open_copies(), ElementsAre("a", "b"));
  EXPECT_EQ(word_of(for_closed), "disk");
  loop.run_for(100ms);
  EXPECT_THAT(array_in(listing(), "loading"), IsEmpty());
  EXPECT_THAT(adapters->failures().list(), IsEmpty());
  EXPECT_THAT(engine.calls, IsEmpty());

  running_.clear();
  EXPECT_EQ(ask(model("cold")), "disk");
}

TEST_F(BusySlotsTest, CancelledRequestsLeaveNoLoadBehind) {
  fill();
  const std::vector waiting{begin(model("c")), begin(model("d")), begin(model("e"))};
  loop.run_for(2s);
  loop.await(callers.stop());
  loop.run_for(1s);
  EXPECT_THAT(open_copies(), ElementsAre("a", "b"));
  EXPECT_THAT(array_in(listing(), "loading"), IsEmpty());
}

TEST_F(BusySlotsTest, ALoadWithoutWaitersStillTakesAnIdleSlot) {
  fill();
  running_.pop_back();
  EXPECT_EQ(ask(held_for(0s, "cold")), "loading");
  loop.run_for(1s);
  EXPECT_THAT(open_copies(), ElementsAre("a", "cold"));
}

TEST_F(BusySlotsTest, ACopyWhoseNameALoadNeededReopensToo) {
  configure(Naming::kUnchanged, 4);
  fill();
  const Pending newer = begin(held_for(2s, "a", "a2"));
  loop.run_for(1s);
  EXPECT_THAT(open_copies(), ElementsAre("b"));
  loop.run_for(2s);
  EXPECT_EQ(ask(without_uri(model("a"))), "hit");
  EXPECT_THAT(engine.calls, IsEmpty());
}

TEST_F(BusySlotsTest, ATrialClosesNoCopyAndIsNoFailure) {
  fill();
  http::Request for_canary = trial_of(model("cold"), true);
  for_canary.headers.remove(placement::kTrialHeader);
  std::vector<http::Request> trials;
  trials.push_back(trial_of(model("cold")));
  trials.push_back(std::move(for_canary));
  for (http::Request& request : trials) {
    const Call trial = begin_call(std::move(request));
    loop.run_for(kTrialSlotWaitLimit - 1s);
    EXPECT_THAT(open_copies(), ElementsAre("a", "b"));
    loop.run_for(2s);
    const placement::Refusal refusal = refusal_in(trial);
    EXPECT_EQ(refusal.cause, placement::Refusal::Cause::kSlotsBusy);
  }
  EXPECT_THAT(adapters->failures().list(), IsEmpty());
  EXPECT_THAT(metrics.text(), HasSubstr(R"(demand_loads_total{result="slots_busy"} 2)"));
}

TEST_F(BusySlotsTest, TrialsTakeASlotInTurnOnceItIsIdle) {
  fill();
  const std::vector trials{begin_call(trial_of(model("c"))), begin_call(trial_of(model("d")))};
  loop.run_for(2s);
  running_.pop_back();
  loop.run_for(4s);
  for (const Call& trial : trials) EXPECT_EQ(trial->value().status, 200);
  EXPECT_THAT(open_copies(), ElementsAre("a", "d"));
}

TEST_F(BusySlotsTest, ATrialDelaysNoRequest) {
  fill();
  const Call trial = begin_call(trial_of(model("c")));
  const Pending request = begin(model("d"));
  loop.run_for(100ms);
  EXPECT_EQ(refusal_in(trial).cause, placement::Refusal::Cause::kSlotsBusy);
  running_.pop_back();
  loop.run_for(1ms);
  EXPECT_EQ(word_of(request), "fetch");
}

TEST_F(BusySlotsTest, ARequestThatJoinsATrialClosesACopy) {
  fill();
  const Call trial = begin_call(trial_of(model("cold")));
  const Pending request = begin(model("cold"));
  loop.run_for(kTrialSlotWaitLimit + 1s);
  EXPECT_THAT(open_copies(), ElementsAre("b"));
  running_.clear();
  loop.run_for(1ms);
  EXPECT_EQ(word_of(request), "fetch");
  EXPECT_EQ(trial->value().status, 200);
}

}  // namespace
}  // namespace dynamod::agent
