// When a preStop hook returns, and which requests its worker takes meanwhile.
#include "agent/demand/demand_fixture.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/drain_request.h"
#include "protocol/placement/retention.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;

class PlannedStopTest : public DemandTest {
 protected:
  // As the guard passes it on.
  auto begin_hook(bool asks_engine = false) {
    return begin_call(
        {.target = placement::drain_target(
             {.starts_drain = false, .serve_limit = 120s, .asks_engine = asks_engine})});
  }

  void tell_of_termination(std::string_view path = placement::kHoldingsPath) {
    begin_call({.target = std::string(path),
                .headers = {{std::string(placement::kTerminatingHeader), "true"}}});
  }

  void delay_stop(Duration delay) {
    const std::string message = placement::encode_retention({.stop_delay = delay});
    EXPECT_EQ(call("POST", "/v1/revocations", message).first, 200);
  }

  placement::HoldingsUpdate holdings() {
    const auto response = begin_call({.target = std::string(placement::kHoldingsPath)});
    return placement::parse_update(loop.await((*response)->body->next())->value()).value();
  }
};

TEST_F(PlannedStopTest, ARunningAnswerHoldsTheHookBeyondTheTimeForNewRequests) {
  Pending running = begin({"tiny"});
  tell_of_termination();
  const auto hook = begin_hook();
  loop.run_for(119s);
  EXPECT_EQ(ask({"tiny"}), "hit");
  EXPECT_FALSE(holdings().is_closed);
  loop.run_for(2s);
  EXPECT_EQ(ask({"tiny"}), "elsewhere");
  loop.run_for(25min);
  EXPECT_FALSE(*hook);
  EXPECT_TRUE(holdings().is_closed);
  EXPECT_TRUE(holdings().is_ready);
  running.reset();
  loop.run_for(1s);
  EXPECT_TRUE(*hook);
}

TEST_F(PlannedStopTest, AnIdleWorkerClosesBeforeItsHookReturns) {
  tell_of_termination(worker::kLorasPath);
  const auto hook = begin_hook();
  loop.run_for(kDrainMin);
  EXPECT_TRUE(*hook);
  EXPECT_EQ(ask({"tiny"}), "elsewhere");
}

TEST_F(PlannedStopTest, RequestsThatWaitInTheAgentAreServedAfterItHasClosed) {
  configure(Naming::kVersioned, 1);
  Pending running = begin(model("a"));
  CarriedRequest patient = model("b");
  patient.hold = kHoldMax;
  const Pending waiting = begin(patient);
  tell_of_termination();
  const auto hook = begin_hook();
  loop.run_for(3min);
  EXPECT_EQ(word_of(waiting), "waiting");
  EXPECT_EQ(ask({.model = "tiny", .has_waited = true}), "hit");
  running.reset();
  loop.run_for(5s);
  EXPECT_EQ(word_of(waiting), "fetch");
  EXPECT_FALSE(*hook);
}

// So it is before a restart of the engine's container, and for a caller without a token.
TEST_F(PlannedStopTest, AHookAloneNeverClosesTheWorker) {
  Pending running = begin({"tiny"});
  tell_of_termination(placement::kEngineLivePath);
  const auto hook = begin_hook();
  loop.run_for(10min);
  EXPECT_EQ(ask({"tiny"}), "hit");
  running.reset();
  loop.run_for(1s);
  EXPECT_TRUE(*hook);
  EXPECT_EQ(ask({"tiny"}), "hit");
}

// A gateway may know another pod under this address.
TEST_F(PlannedStopTest, NewsOfATerminationClosesTheWorkerOnlyAroundAHook) {
  tell_of_termination();
  loop.run_for(10min);
  EXPECT_EQ(ask({"tiny"}), "hit");
  const auto hook = begin_hook();
  loop.run_for(kDrainMin + kDrainingLasts);
  EXPECT_EQ(ask({"tiny"}), "hit");
}

TEST_F(PlannedStopTest, WithoutAServeLimitTheLastWorkerServesUntilItIsIdle) {
  const Pending running = begin({"tiny"});
  tell_of_termination();
  const auto hook = begin_call({.target = "/v1/drain?start=false"});
  loop.run_for(1h);
  EXPECT_EQ(ask({"tiny"}), "hit");
}

TEST_F(PlannedStopTest, CopiesThatCannotMoveHoldAnIdleWorkerOnlyForTheServeLimit) {
  keep(model("moves"));
  const auto hook = begin_hook();
  loop.run_for(119s);
  EXPECT_FALSE(*hook);
  loop.run_for(2s);
  EXPECT_TRUE(*hook);
}

TEST_F(PlannedStopTest, TheOperatorKeepsAPodForItsFilesBeyondTheServeLimit) {
  tell_of_termination(placement::kRevocationsPath);
  const auto hook = begin_hook();
  for (int renewal = 0; renewal < 20; ++renewal) {
    delay_stop(60s);
    loop.run_for(30s);
  }
  EXPECT_FALSE(*hook);
  EXPECT_TRUE(holdings().is_closed);
  delay_stop(0s);
  loop.run_for(1s);
  EXPECT_TRUE(*hook);
}

TEST_F(PlannedStopTest, ADelayHoldsOnlyATerminatingPodAndEndsWithoutTheOperator) {
  delay_stop(60s);
  const auto before_restart = begin_hook();
  loop.run_for(kDrainMin);
  EXPECT_TRUE(*before_restart);

  tell_of_termination();
  const auto hook = begin_hook();
  loop.run_for(50s);
  EXPECT_FALSE(*hook);
  loop.run_for(10s);
  EXPECT_TRUE(*hook);
}

TEST_F(PlannedStopTest, BesideDynamoTheWorkersOwnCountDecides) {
  configure_dynamo(2);
  engine.requests = 1;
  const auto plain = begin_hook();
  const auto hook = begin_hook(true);
  loop.run_for(25min);
  EXPECT_TRUE(*plain);
  EXPECT_FALSE(*hook);
  engine.requests = 0;
  loop.run_for(1s);
  EXPECT_TRUE(*hook);
}

TEST_F(PlannedStopTest, AWorkerThatStatesNoCountIsNotAwaitedForLong) {
  configure_dynamo(2);
  engine.requests.reset();
  const auto hook = begin_hook(true);
  loop.run_for(kEngineCountLimit - 1s);
  EXPECT_FALSE(*hook);
  loop.run_for(2s);
  EXPECT_TRUE(*hook);
}

TEST(DrainRequest, IgnoresWhatItCannotRead) {
  using placement::parse_drain_query;
  const placement::DrainRequest all{.starts_drain = false, .serve_limit = 0s, .asks_engine = true};
  EXPECT_EQ(placement::drain_target(all), "/v1/drain?start=false&serve=0&engine=true");
  EXPECT_EQ(parse_drain_query("later=1&engine=true&serve=0&start=false"), all);
  for (const char* query : {"", "serve=-1", "serve=99999999999999999999", "serve=1s", "%zz"})
    EXPECT_EQ(parse_drain_query(query), placement::DrainRequest()) << query;
}

}  // namespace
}  // namespace dynamod::agent
