// Requests wait for workers that the operator has stopped, for as long as waking makes sense.
#include "gateway/gateway_fixture.h"
#include "protocol/worker/gateway_demand.h"

namespace dynamod::gateway {
namespace {

using std::chrono::minutes;

class IdleWatchTest : public GatewayTest {
 protected:
  IdleWatchTest() {
    api.serve({.group = "nvidia.com",
               .version = "v1beta1",
               .plural = "dynamocomponentdeployments",
               .kind = "DynamoComponentDeployment"});
    options_.watches_idling = true;
    options_.base_models = {"base"};
    declare("a");
    set_state("Idle");
  }

  void set_state(const std::string& state) {
    json::value component = parsed(R"({
        "apiVersion":"nvidia.com/v1beta1","kind":"DynamoComponentDeployment",
        "metadata":{"namespace":"ns","name":"g-worker","annotations":{}},
        "spec":{"name":"Worker","type":"worker","modelRef":{"name":"base"},
                "podTemplate":{"spec":{"containers":[{"name":"main","command":["vllm","serve"],
                    "args":["/weights","--served-model-name","base","short"]}]}}}})");
    component.at("metadata").at("annotations").get_object()[kinds::kIdleStateAnnotation] =
        state.empty() ? json::value() : json::value(state);
    api.put(std::move(component));
    propagate();
  }

  std::uint64_t long_waits() {
    return gateway_->activity(ActivityLog::Scope::kAll)
        .bases.at(0)
        .models.at(0)
        .recent.measures[telemetry::Measure::kWaitedLong];
  }

  worker::RequestCounts demand() {
    http::Response response = loop.await(gateway_->handle({.target = "/demand"})).value();
    const std::string body = loop.await(http::read_all(std::move(response.body), SIZE_MAX)).value();
    return worker::parse_demand(body).value().at("base");
  }
};

TEST_F(IdleWatchTest, ARequestOutlastsAStartOfTwentyMinutes) {
  start();
  ClientCall& call = begin(chat("a"));
  loop.run_for(minutes(1));
  EXPECT_EQ(demand(), (worker::RequestCounts{.begun = 1, .open = 1}));
  set_state("Waking");
  loop.run_for(minutes(20));
  EXPECT_EQ(long_waits(), 0);
  set_state("");
  loop.run_for(seconds(25));
  EXPECT_EQ(long_waits(), 1);
  add_worker();
  EXPECT_EQ(finish(call).status, 200);
  EXPECT_EQ(demand(), (worker::RequestCounts{.begun = 1, .open = 0}));
}

TEST_F(IdleWatchTest, TheWaitEndsAtTheAnswerLimit) {
  options_.answer_limit = minutes(10);
  set_state("Starting");
  start();
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.status, 503);
  EXPECT_EQ(call.took, minutes(10));
  EXPECT_THAT(call.error("message"), HasSubstr("waiting for a GPU"));
}

TEST_F(IdleWatchTest, TheWaitEndsIfNoOperatorStartsTheWorkers) {
  start();
  const ClientCall& call = send(chat("base"));
  EXPECT_EQ(call.status, 503);
  EXPECT_LE(call.took, minutes(2) + options_.hold_limit);
  EXPECT_THAT(call.error("message"), HasSubstr("the operator has not started them"));
}

TEST_F(IdleWatchTest, AFailedStartLeavesTheUsualHold) {
  set_state("Waking");
  start();
  ClientCall& call = begin(chat("a"));
  loop.run_for(minutes(3));
  set_state("WakeFailed");
  EXPECT_EQ(finish(call).status, 503);
  EXPECT_LE(call.took, minutes(3) + options_.hold_limit + seconds(1));
  EXPECT_THAT(call.error("message"), HasSubstr("fail to start"));
}

TEST_F(IdleWatchTest, ChecksAndListsAreAnsweredWithoutDemand) {
  options_.awaits_models = true;
  start();
  EXPECT_EQ(send({.target = "/health"}).status, 200);
  EXPECT_THAT(send({.target = "/v1/models"}).body, HasSubstr(R"("id":"a")"));
  EXPECT_EQ(send({.target = "/v1/models/a"}).status, 200);
  EXPECT_EQ(send(chat("unknown")).status, 404);
  EXPECT_EQ(demand(), worker::RequestCounts());
}

TEST_F(IdleWatchTest, TheArgumentsOfAnotherProgramAreNoNames) {
  api.patch("dynamocomponentdeployments", "ns", "g-worker",
            parsed(R"({"spec":{"podTemplate":{"spec":{
      "containers":[{"name":"main","image":"dynamod","args":["agent","--engine=mock"]}]}}}})"));
  start();
  EXPECT_THAT(send({.target = "/v1/models"}).body, Not(HasSubstr("agent")));
}

TEST_F(IdleWatchTest, AGatewayThatStartsAtNightKnowsTheEnginesNames) {
  start();
  EXPECT_EQ(send(chat("/weights")).status, 404);
  begin(chat("short"));
  propagate();
  EXPECT_EQ(demand().open, 1);
}

}  // namespace
}  // namespace dynamod::gateway
