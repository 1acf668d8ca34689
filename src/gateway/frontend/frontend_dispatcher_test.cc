// In front of Dynamo: what the agents are asked, and when the frontend gets the request.
#include "gateway/frontend/frontend_fixture.h"

namespace dynamod::gateway {
namespace {

using FrontendDispatchTest = FrontendTest;

TEST_F(FrontendDispatchTest, LoadsOnEachRoleBeforeForwardingTheRequestUnchanged) {
  ScriptedAgent& prefill = add_prefill_worker();
  agent_.usual = prefill.usual = loaded(seconds(1));
  start();
  ClientCall& call = begin(chat("a"));
  loop.run_for(milliseconds(900));
  EXPECT_TRUE(frontend_.seen.empty());
  EXPECT_EQ(finish(call).status, 200);
  for (const ScriptedAgent* agent : {&agent_, &prefill}) {
    ASSERT_EQ(agent->seen.size(), 1);
    EXPECT_EQ(agent->seen[0].target, "/v1/ensure");
    EXPECT_EQ(agent->seen[0].headers.get("x-dynamod-uri"), percent_encode(uri_of("a")));
  }
  EXPECT_EQ(frontend_.seen.at(0).body, R"({"messages":["a prompt"],"model":"a"})");
  EXPECT_TRUE(frontend_.seen.at(0).headers.fields().empty());
  EXPECT_THAT(call.headers.fields(),
              ::testing::ElementsAre(
                  ::testing::Pair("x-dynamod-load", "fetch"),
                  ::testing::Pair("x-dynamod-version", "stable"), ::testing::Key("x-request-id"),
                  ::testing::Pair("Server-Timing", "load;dur=2000.0, total;dur=2000.0")));
}

TEST_F(FrontendDispatchTest, RetriesTheFrontends404ForTwoSecondsAfterALoad) {
  agent_.replies = {loaded(seconds(5))};
  frontend_.replies = {status(404), status(404)};
  start();
  EXPECT_EQ(send(chat("a")).status, 200);

  frontend_.usual = status(404);
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.status, 503);
  EXPECT_THAT(call.error("message"), HasSubstr("frontend does not know it"));
  EXPECT_GE(call.took, kFrontendLagLimit);
  EXPECT_LT(call.took, kFrontendLagLimit + milliseconds(500));
  EXPECT_EQ(send(post(R"({"model":"a"})", "/v1/score")).status, 404);
}

TEST_F(FrontendDispatchTest, LoadsAgainIfTheCopyWasEvictedMeanwhile) {
  agent_.state.copies = {copy_of("a")};
  agent_.state.copies[0].is_kept = true;  // no use reports
  start();
  for (const int code : {404, 400, 500}) {
    agent_.replies = {loaded(seconds(3))};
    frontend_.replies = {status(code), status(404)};
    const ClientCall& call = send(chat("a"));
    EXPECT_EQ(call.status, 200) << code;
    EXPECT_EQ(call.headers.get("x-dynamod-load"), "fetch");
  }
}

TEST_F(FrontendDispatchTest, ABadRequestIsRepeatedOnlyOnce) {
  frontend_.usual = status(400);
  start();
  EXPECT_EQ(send(chat("a")).status, 400);
  EXPECT_EQ(frontend_.seen.size(), 2);
  EXPECT_EQ(send(chat("base")).status, 400);
  EXPECT_EQ(frontend_.seen.size(), 3);
}

TEST_F(FrontendDispatchTest, RepeatsARequestThatMetTheUnloadOfAKeptCopy) {
  declare("kept", parsed(R"({"spec":{"placement":{"policy":"Replicas"}}})"));
  frontend_.replies = {status(400)};
  start();
  EXPECT_EQ(send(chat("kept")).status, 200);
  EXPECT_EQ(frontend_.seen.size(), 2);
  EXPECT_TRUE(agent_.seen.empty());
}

TEST_F(FrontendDispatchTest, ReportsUseToAllHoldersAtABoundedRate) {
  ScriptedAgent& other = add_worker();
  agent_.state.copies = other.state.copies = {copy_of("a")};
  start();
  for (int count = 0; count < 30; ++count) {
    EXPECT_EQ(send(chat("a")).took, seconds(0));
    loop.run_for(milliseconds(100));
  }
  for (const ScriptedAgent* agent : {&agent_, &other}) {
    ASSERT_EQ(agent->seen.size(), 3);
    EXPECT_FALSE(agent->seen[0].headers.find("x-dynamod-uri"));
  }
}

TEST_F(FrontendDispatchTest, AHotAdapterGainsACopyWithoutDelayingRequests) {
  ScriptedAgent& other = add_worker();
  agent_.state.copies = {copy_of("a")};
  other.usual = loaded(seconds(10));
  frontend_.usual.delay = seconds(1);
  start();
  for (int count = 0; count < 20; ++count) begin(chat("a"));
  loop.settle();
  EXPECT_EQ(frontend_.seen.size(), 20);
  ASSERT_EQ(other.seen.size(), 1);
  EXPECT_TRUE(other.seen[0].headers.find("x-dynamod-uri"));
}

TEST_F(FrontendDispatchTest, LoadsAreBudgeted) {
  for (int index = 0; index < 30; ++index) declare(fmt::format("cold{}", index));
  agent_.usual = loaded();
  start();
  for (int index = 0; index < 30; ++index) begin(chat(fmt::format("cold{}", index)));
  loop.settle();
  EXPECT_EQ(agent_.seen.size(), 20);
  loop.run_for(seconds(1));
  EXPECT_LE(agent_.seen.size(), 25);
  loop.run_for(seconds(2));
  EXPECT_EQ(frontend_.seen.size(), 30);
}

TEST_F(FrontendDispatchTest, DoesNotForwardWhileAWorkerHasOtherWeightsUnderTheName) {
  ScriptedAgent& stale = add_worker();
  agent_.state.copies = {copy_of("a")};
  stale.state.copies = {{.version = {"deleted-uid", "source", "r1"}, .name = "a"}};
  stale.usual = refusal(503, "elsewhere");
  start();
  EXPECT_THAT(send(chat("a")).error("message"), HasSubstr("worker w1 still has other weights"));
  EXPECT_TRUE(frontend_.seen.empty());
  EXPECT_EQ(stale.seen.at(0).headers.get("x-dynamod-uid"), copy_of("a").version.uid);

  ClientCall& call = begin(chat("a"));
  propagate();
  stale.state.copies[0].state = placement::CopyState::kGone;
  EXPECT_EQ(finish(call).status, 200);
}

TEST_F(FrontendDispatchTest, RefusesANameThatTheFrontendAlsoHasForAnotherBase) {
  add_worker(json::object(), "other");
  declare("other");
  declare("rival", parsed(R"({"spec":{"baseModelName":"other","placement":null},
                             "status":{"accepted":{"modelName":"a"},"readyEndpoints":1}})"));
  start();
  for (const char* name : {"other", "a"}) {
    const ClientCall& call = send(chat(name));
    EXPECT_EQ(call.error("code"), "ambiguous_model") << name;
    EXPECT_THAT(call.error("message"), HasSubstr("base model `other`"));
    EXPECT_EQ(call.headers.get("x-should-retry"), "false");
  }
  EXPECT_TRUE(frontend_.seen.empty());
  api.remove("dynamomodels", "ns", "rival");
  propagate();
  EXPECT_EQ(send(chat("a")).status, 200);
}

TEST_F(FrontendDispatchTest, ANameThatMovedToAnotherBaseWaitsForItsOldCopiesToGo) {
  ScriptedAgent& other = add_worker(json::object(), "other");
  other.state.copies = {{.version = {"deleted-uid", "source", "r1"}, .name = "a"}};
  start();
  EXPECT_THAT(send(chat("a")).error("message"), HasSubstr("worker w1 still has other weights"));
  EXPECT_TRUE(frontend_.seen.empty());
  EXPECT_TRUE(other.seen.empty()) << "it would load the adapter on the wrong base model";
  other.state.copies[0].state = placement::CopyState::kGone;
  EXPECT_EQ(send(chat("a")).status, 200);
}

TEST_F(FrontendDispatchTest, AKeptModelWaitsForItsOutdatedDemandCopiesToGo) {
  declare("kept", parsed(R"({"spec":{"placement":{"policy":"Replicas"}}})"));
  agent_.state.copies = {copy_of("kept")};
  agent_.state.copies[0].version.source = "previous";
  agent_.usual = refusal(503, "elsewhere");
  start();
  ClientCall& call = begin(chat("kept"));
  propagate();
  EXPECT_TRUE(frontend_.seen.empty());
  EXPECT_FALSE(agent_.seen.at(0).headers.find("x-dynamod-uri"));
  agent_.state.copies[0].state = placement::CopyState::kGone;
  EXPECT_EQ(finish(call).status, 200);
}

TEST_F(FrontendDispatchTest, AnAgentsRefusalReachesTheClientInItsApisShape) {
  agent_.usual = refusal(502, "failed");
  agent_.usual.headers.add("x-dynamod-reason", "InvalidAdapter");
  start();
  const ClientCall& call = send(post(R"({"model":"a"})", "/v1/messages"));
  EXPECT_EQ(call.status, 502);
  EXPECT_EQ(call.error("type"), "api_error");
  EXPECT_EQ(call.error("message"), "agent says failed");
  EXPECT_EQ(call.headers.get("x-should-retry"), "false");
  EXPECT_TRUE(frontend_.seen.empty());
}

TEST_F(FrontendDispatchTest, AWorkerThatCannotLoadIsPassedOverInEachRole) {
  for (ScriptedAgent* broken : {&agent_, &add_prefill_worker()})
    broken->usual = failed_load("VolumeFailed");
  add_worker().usual = loaded();
  add_prefill_worker().usual = loaded();
  const int count = 60;  // They exceed the burst of loads that a frontend gets at once.
  for (int number = 0; number < count; ++number)
    declare(fmt::format("cold-{}", number), parsed(R"({"spec":{"placement":{"maxReplicas":1}}})"));
  start();
  for (int number = 0; number < count; ++number)
    EXPECT_EQ(send(chat(fmt::format("cold-{}", number))).status, 200) << number;
  EXPECT_FALSE(agent_.seen.empty());
  EXPECT_EQ(frontend_.seen.size(), count);
}

TEST_F(FrontendDispatchTest, ALoadIsTriedOnThreeWorkersUnlessTheContentIsAtFault) {
  const std::array agents{&agent_, &add_worker(), &add_worker(), &add_worker()};
  start();
  for (const auto& [reason, loads] :
       {std::pair("SourceUnavailable", 3), std::pair("InvalidAdapter", 1)}) {
    for (ScriptedAgent* agent : agents) agent->usual = failed_load(reason);
    const ClientCall& call = send(chat("a"));
    EXPECT_EQ(call.status, 502) << reason;
    EXPECT_EQ(call.error("code"), reason);
    std::size_t seen = 0;
    for (ScriptedAgent* agent : agents) seen += std::exchange(agent->seen, {}).size();
    EXPECT_EQ(seen, loads) << reason;
  }
  EXPECT_TRUE(frontend_.seen.empty());
}

TEST_F(FrontendDispatchTest, AFailedReplacementOfAnOutdatedCopyIsNotRepeated) {
  const ScriptedAgent& other = add_worker();
  agent_.state.copies = {copy_of("a")};
  agent_.state.copies[0].version.revision = "previous";
  agent_.usual = failed_load("VolumeFailed");
  start();
  EXPECT_EQ(send(chat("a")).status, 502);
  EXPECT_EQ(agent_.seen.size(), 1);
  EXPECT_TRUE(other.seen.empty());
  EXPECT_TRUE(frontend_.seen.empty());
}

TEST_F(FrontendDispatchTest, APodThatTheFrontendDoesNotUseIsNoHolder) {
  ScriptedAgent& unready = add_worker(parsed(R"({"status":{"conditions":[]}})"));
  unready.state.copies = {copy_of("a")};
  start();
  EXPECT_EQ(send(chat("a")).status, 200);
  EXPECT_TRUE(agent_.seen.at(0).headers.find("x-dynamod-uri"));
}

TEST_F(FrontendDispatchTest, KeptModelsOnStockWorkersPassThrough) {
  agent_.has_holdings = false;
  declare("all", parsed(R"({"spec":{"placement":null},"status":{"readyEndpoints":1}})"));
  declare("loading", parsed(R"({"spec":{"placement":null}})"));
  start();
  EXPECT_EQ(send(chat("all")).status, 200);
  EXPECT_EQ(send(chat("base")).status, 200);
  frontend_.usual = status(404);
  const ClientCall& held = send(chat("loading"));
  EXPECT_EQ(held.status, 503);
  EXPECT_EQ(held.took, seconds(30));
  EXPECT_TRUE(agent_.seen.empty());
  EXPECT_EQ(lines_with("has no agent"), 0);
}

TEST_F(FrontendDispatchTest, AModelThatIsScaledToZeroDoesNotReachTheFrontend) {
  declare("a", parsed(R"({"spec":{"placement":{"policy":"Replicas","replicas":0}}})"));
  agent_.state.copies = {copy_of("a")};
  start();
  EXPECT_EQ(send(chat("a")).error("code"), "model_scaled_to_zero");
  EXPECT_TRUE(frontend_.seen.empty());
}

TEST_F(FrontendDispatchTest, WaitsForAFrontendThatIsRestarting) {
  start();
  net.set_fault("frontend:8000", {.kind = runtime::Fault::kRefuse, .times = 5});
  EXPECT_EQ(send(chat("base")).status, 200);
  frontend_.usual = events({"data: 1\n\n"}, ScriptedBody::End::kBreak);
  EXPECT_THAT(send(chat("base")).body, HasSubstr("event: error"));
}

}  // namespace
}  // namespace dynamod::gateway
