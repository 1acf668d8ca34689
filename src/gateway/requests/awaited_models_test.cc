// What clients get while the models start, with and without --await-models.
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

class AwaitedModelsTest : public GatewayTest {
 protected:
  AwaitedModelsTest() { options_.awaits_models = true; }

  // It is loaded on every worker.
  void declare_awaited(const std::string& status) {
    declare("a", parsed(R"({"metadata":{"annotations":{"dynamod.dev/awaited":"true"}},
                            "spec":{"placement":null},"status":)" +
                        status + "}"));
    propagate();
  }

  // It was edited before the restart, so its generation is not the first.
  void declare_restoring(const std::string& status) {
    declare("a");
    declare("a", parsed(R"({"metadata":{"annotations":{"dynamod.dev/restoring":"true"}},
                            "spec":{"placement":{"maxReplicas":2}},"status":)" +
                        status + "}"));
    propagate();
  }

  int get(const std::string& path) { return send({.target = path}).status; }
};

TEST_F(AwaitedModelsTest, HealthNeedsAWorkerAndTheAwaitedAdapters) {
  start();
  EXPECT_EQ(get("/health"), 503);
  EXPECT_EQ(get("/v1/models"), 503);
  const ClientCall& early = send(chat("base"));
  EXPECT_EQ(early.status, 503);
  EXPECT_TRUE(early.headers.find("Retry-After"));

  add_worker();
  declare_awaited(R"({"accepted":null})");
  EXPECT_EQ(get("/health"), 503);
  declare_awaited(R"({"endpoints":[{"reason":"RankTooHigh"}]})");
  EXPECT_THAT(send({.target = "/health"}).error("message"), HasSubstr("could not be loaded"));
  EXPECT_EQ(get("/v1/models"), 200);
  declare_awaited(R"({"readyEndpoints":1})");
  EXPECT_EQ(get("/health"), 200);
  EXPECT_EQ(send(chat("typo")).status, 404);
}

// The status dates from before the restart, so only `serve` knows the outcome.
TEST_F(AwaitedModelsTest, HealthWaitsForARestoredAdapterUntilTheAnnotationIsRemoved) {
  add_worker();
  start();
  for (const char* status :
       {R"({"readyEndpoints":1})",
        R"({"observedGeneration":2,"readyEndpoints":0,"endpoints":[{"reason":"RankTooHigh"}]})"}) {
    declare_restoring(status);
    EXPECT_EQ(get("/health"), 503) << status;
    api.put(parsed(R"({"apiVersion":"nvidia.com/v1alpha1","kind":"DynamoModel","metadata":{
        "namespace":"ns","name":"a","annotations":{"dynamod.dev/restoring":null}}})"));
    propagate();
    EXPECT_EQ(get("/health"), 200) << status;
  }
}

TEST_F(AwaitedModelsTest, ARequestWaitsBrieflyForAGatewayThatHasJustStarted) {
  add_worker();
  start();
  gateway_->shared().is_synced = false;
  EXPECT_EQ(send(chat("base")).error("code"), "gateway_not_ready");
  ClientCall& held = begin(chat("base"));
  propagate();
  gateway_->shared().is_synced = true;
  EXPECT_EQ(finish(held).status, 200);
}

TEST_F(AwaitedModelsTest, ALaterAdapterIsHeldAndLeavesHealthAlone) {
  add_worker();
  declare("a", parsed(R"({"status":null})"));
  start();
  EXPECT_EQ(get("/health"), 200);
  ClientCall& held = begin(chat("a"));
  propagate();
  declare("a");
  EXPECT_EQ(finish(held).status, 200);
}

TEST_F(AwaitedModelsTest, WithoutTheFlagHealthIsTheGatewaysOwn) {
  options_.awaits_models = false;
  declare_awaited(R"({"accepted":null})");
  start();
  EXPECT_EQ(get("/health"), 200);
  EXPECT_EQ(get("/v1/models"), 200);
  declare_restoring("{}");
  EXPECT_EQ(get("/health"), 200);
}

}  // namespace
}  // namespace dynamod::gateway
