// Requests for a base model without workers are held, and an autoscaler can see them.
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

class ScaleFromZeroTest : public GatewayTest {
 protected:
  void declare_unaccepted(const std::string& name) {
    declare(name, parsed(R"({"status":{"accepted":null}})"));
  }

  void expect_demand(int held, int in_flight) {
    const std::string text = scrape();
    EXPECT_THAT(text, HasSubstr(fmt::format("held_requests{{base_model=\"base\"}} {}\n", held)));
    EXPECT_THAT(text, HasSubstr(fmt::format("base_model_in_flight{{base_model=\"base\"}} {}\n",
                                            in_flight)));
  }
};

TEST_F(ScaleFromZeroTest, AModelThatNeverHadAWorkerIsHeldUntilItIsAccepted) {
  declare_unaccepted("a");
  start();
  expect_demand(0, 0);
  ClientCall& adapter = begin(chat("a"));
  ClientCall& base = begin(chat("base"));
  loop.run_for(seconds(5));
  expect_demand(2, 2);

  add_worker();
  EXPECT_EQ(finish(base).status, 200);
  ClientCall& later = begin(chat("a"));
  loop.run_for(seconds(5));
  expect_demand(2, 2);
  EXPECT_EQ(agents_[0].seen.size(), 1);

  declare("a");
  EXPECT_EQ(finish(adapter).status, 200);
  EXPECT_EQ(finish(later).status, 200);
  expect_demand(0, 0);
  EXPECT_THAT(scrape(), HasSubstr("base_model_requests_total{base_model=\"base\"} 3\n"));
  declare_unaccepted("b");
  loop.run_for(seconds(30));
  EXPECT_EQ(send(chat("b")).status, 404);
}

TEST_F(ScaleFromZeroTest, TheHoldEndsWithAnErrorThatClientsRetry) {
  declare_unaccepted("a");
  start();
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.status, 503);
  EXPECT_EQ(call.took, options_.hold_limit);
  EXPECT_THAT(call.error("message"), HasSubstr("needs a worker of its base model"));
  EXPECT_EQ(send(chat("unknown")).took, Duration::zero());
}

TEST_F(ScaleFromZeroTest, AModelThatFailsEndsTheHold) {
  declare_unaccepted("a");
  start();
  ClientCall& call = begin(chat("a"));
  propagate();
  const auto generation =
      api.find("dynamomodels", "ns", "a").value().at("metadata").at("generation");
  json::value failed = parsed(
      R"({"status":{"accepted":null,"conditions":[{"type":"Stalled","status":"True","reason":"InvalidSpec"}]}})");
  failed.at("status").get_object()["observedGeneration"] = generation;
  declare("a", failed);
  EXPECT_EQ(finish(call).status, 502);
  EXPECT_LT(call.took, seconds(2));
}

}  // namespace
}  // namespace dynamod::gateway
