#include "controllers/graph/idle/demand_watch.h"

#include <chrono>
#include <memory>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "kube/decode.h"
#include "kube/runtime/runtime_fixture.h"

namespace dynamod::controllers::graph {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

class CountingGateway final : public http::Handler {
 public:
  Async<http::Response> handle(http::Request /*request*/) override {
    if (!has_route) co_return http::text_response(404, "no such route");
    co_return http::json_response(200, worker::encode_demand({{"m", counts}, {"other", others}}));
  }

  worker::RequestCounts counts;
  worker::RequestCounts others;
  bool has_route = true;
};

class DemandWatchTest : public runtime::RuntimeTest {
 protected:
  DemandWatchTest() {
    net.listen("10.0.0.1:8080", first_);
    net.listen("10.0.0.2:8080", second_);
    watch_.follow(graph_, {pod(1), pod(2)}, {"m"});
    loop.run_for(minutes(1));
  }

  void TearDown() override { loop.await(watch_.stop()); }

  static std::shared_ptr<const kube::Pod> pod(int number, int restarts = 0, bool is_ready = true) {
    const std::string text = fmt::format(
        R"({{"metadata":{{"name":"g{0}","uid":"u{0}"}},
             "spec":{{"containers":[{{"name":"gateway",
                                      "ports":[{{"name":"metrics","containerPort":8080}}]}}]}},
             "status":{{"podIP":"10.0.0.{0}","phase":"Running",
                        "conditions":[{{"type":"Ready","status":"{2}"}}],
                        "containerStatuses":[{{"name":"gateway","restartCount":{1}}}]}}}})",
        number, restarts, is_ready ? "True" : "False");
    std::vector<kube::Problem> problems;
    return std::make_shared<kube::Pod>(
        kube::from_json<kube::Pod>(decode_json(text).value(), problems));
  }

  DemandFacts facts_after(Duration time) {
    loop.run_for(time);
    IdleScene scene;
    watch_.describe(graph_, "m", scene);
    return scene.demand;
  }

  static Duration quiet(const DemandFacts& facts) { return facts.quiet_until - facts.quiet_from; }

  const kube::ObjectKey graph_{"ns", "g"};
  CountingGateway first_;
  CountingGateway second_;
  int reconciles_ = 0;
  DemandWatch watch_{{loop.executor(), loop, loop.rng(), log, metrics},
                     net,
                     [this](const kube::ObjectKey& /*graph*/) { ++reconciles_; }};
};

TEST_F(DemandWatchTest, TheQuietTimeStartsWhenTheLastAnswerEnds) {
  second_.others = {.begun = 5, .open = 1};
  EXPECT_GT(quiet(facts_after(seconds(5))), minutes(1));
  second_.counts = {.begun = 1, .open = 1};
  EXPECT_LT(quiet(facts_after(minutes(10))), seconds(1));
  second_.counts.open = 0;
  const SteadyTime ended = loop.now();
  const DemandFacts facts = facts_after(minutes(1));
  EXPECT_GE(facts.quiet_from, ended);
  EXPECT_GT(quiet(facts), seconds(57));
  EXPECT_EQ(reconciles_, 0);
}

TEST_F(DemandWatchTest, ARequestBetweenTwoPollsWakesStoppedWorkers) {
  first_.counts.begun = 1;
  loop.run_for(minutes(1));
  watch_.note_step(graph_, "m", {.state = kinds::IdleState::kIdle});
  EXPECT_FALSE(facts_after(minutes(1)).has_had_request);
  first_.counts.begun = 2;
  EXPECT_TRUE(facts_after(milliseconds(400)).has_had_request);
  EXPECT_EQ(reconciles_, 1);
}

TEST_F(DemandWatchTest, ARestartedOrRemovedGatewayRestartsTheTimeAndIsNoRequest) {
  watch_.follow(graph_, {pod(1, 1), pod(2)}, {"m"});
  EXPECT_LT(quiet(facts_after(seconds(2))), seconds(3));
  EXPECT_GT(quiet(facts_after(minutes(1))), seconds(59));
  watch_.follow(graph_, {pod(2)}, {"m"});
  const DemandFacts facts = facts_after(seconds(2));
  EXPECT_LT(quiet(facts), seconds(3));
  EXPECT_FALSE(facts.has_had_request);
}

TEST_F(DemandWatchTest, OnlyAReadyGatewayThatStaysSilentMayHoldRequests) {
  second_.has_route = false;
  DemandFacts facts = facts_after(seconds(5));
  EXPECT_EQ(facts.doubt, "");
  EXPECT_LT(facts.quiet_until, loop.now() - seconds(4));
  facts = facts_after(seconds(7));
  EXPECT_TRUE(facts.doubt.contains("g2")) << facts.doubt;
  EXPECT_FALSE(facts.may_hold_unseen);
  EXPECT_TRUE(facts_after(seconds(15)).may_hold_unseen);
  watch_.follow(graph_, {pod(1), pod(2, 0, false)}, {"m"});
  EXPECT_FALSE(facts_after(minutes(5)).may_hold_unseen);
  watch_.follow(graph_, {pod(1), pod(2)}, {"m"});
  EXPECT_FALSE(facts_after({}).may_hold_unseen);
  second_.has_route = true;
  EXPECT_EQ(facts_after(seconds(2)).doubt, "");
  watch_.follow(graph_, {}, {"m"});
  EXPECT_NE(facts_after({}).doubt, "");
}

}  // namespace
}  // namespace dynamod::controllers::graph
