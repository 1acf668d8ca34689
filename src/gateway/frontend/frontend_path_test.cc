// In front of Dynamo: holds, the base model's names, prefill pins and generations.
#include "gateway/frontend/frontend_fixture.h"

namespace dynamod::gateway {
namespace {

class FrontendPathTest : public FrontendTest {
 protected:
  static Reply reply(int code, const std::string& body) {
    return {.status = code, .headers = {}, .pieces = {body}};
  }

  static Reply answer_of(int instance) {
    return reply(200,
                 fmt::format(R"({{"nvext":{{"worker_id":{{"decode_worker_id":{}}}}}}})", instance));
  }

  ScriptedAgent& add_new_worker(const std::string& role) {
    json::value pod = parsed(R"({"spec":{"containers":[{"name":"main","env":[
        {"name":"DYN_NAMESPACE_WORKER_SUFFIX","value":"d0d00002"}]}]}})");
    make_object(make_object(pod.get_object(), "metadata"),
                "labels")["nvidia.com/dynamo-component-type"] = role;
    return add_worker(pod);
  }

  // The instance IDs are 1, 2 and so on.
  void start_with_holders(const std::set<std::uint64_t>& holders) {
    declare_kept("k");
    std::uint64_t id = 0;
    for (ScriptedAgent& agent : agents_) {
      agent.state.instance.id = ++id;
      if (holders.contains(id)) agent.state.copies.emplace_back(copy_of("k")).is_kept = true;
    }
    start();
  }

  [[nodiscard]] std::set<std::string> pins(const char* header) const {
    std::set<std::string> found;
    for (const ScriptedAgent::Seen& seen : frontend_.seen) found.insert(seen.headers.get(header));
    return found;
  }
};

TEST_F(FrontendPathTest, TheBaseModelWaitsForAFrontendThatIsNotReadyButNotForABusyOne) {
  start();
  frontend_.replies.assign(20, reply(503, "Service is not ready"));
  EXPECT_EQ(send(chat("base")).status, 200);
  frontend_.replies = {reply(503, "Service temporarily overloaded")};
  EXPECT_EQ(send(chat("base")).status, 503);

  frontend_.usual = reply(503, "Model `base@0123` is not ready to serve requests yet.");
  const ClientCall& held = send(chat("base"));
  EXPECT_GE(held.took, options_.hold_limit);
  EXPECT_TRUE(held.headers.find("retry-after"));
  EXPECT_FALSE(held.body.contains("@0123"));
}

TEST_F(FrontendPathTest, ATenantIsRefusedWhileAnySglangWorkerDropsItsSalt) {
  options_.frontend_version = {{1, 5}};
  start();
  ASSERT_TRUE(gateway_->shared().keys.replace(
      "version: 1\ntenants: [{name: a, keys: [k]}, {name: b, keys: [s], allowSharedCache: true}]"));
  const auto ask = [this](const char* key) -> ClientCall& {
    http::Request request = chat("base");
    request.headers.add("x-api-key", key);
    return send(std::move(request));
  };
  for (const auto& [module, version, is_served] : {std::tuple("dynamo.sglang", "1.5.1", false),
                                                   {"dynamo.sglang", "", false},
                                                   {"dynamo.sglang", "1.6.0", true},
                                                   {"dynamo.vllm", "1.5.1", true}}) {
    add_worker(parsed(fmt::format(
        R"({{"spec":{{"containers":[{{"name":"main","command":["python3","-m","{}"],
            "env":[{{"name":"DYNAMOD_RUNTIME_VERSION","value":"{}"}}]}}]}}}})",
        module, version)));
    propagate();
    const ClientCall& call = ask("k");
    EXPECT_EQ(call.status, is_served ? 200 : 403) << module << version;
    EXPECT_EQ(call.body.contains("dynamo.sglang before 1.6"), !is_served) << call.body;
    EXPECT_EQ(ask("s").status, 200);
    api.remove("pods", "ns", fmt::format("w{}", agents_.size() - 1));
  }
}

TEST_F(FrontendPathTest, A404IsFinalOnlyIfTheFrontendListsTheBaseModel) {
  start();
  frontend_.replies = {status(404), reply(200, R"({"data":[]})")};
  EXPECT_EQ(send(post(R"({"model":"base"})", "/v1/embeddings")).status, 200);
  frontend_.replies = {status(404), reply(200, R"({"data":[{"id":"base"}]})")};
  EXPECT_EQ(send(post(R"({"model":"base"})", "/v1/embeddings")).status, 404);
}

TEST_F(FrontendPathTest, A404FromBeforeTheFrontendListedTheBaseModelIsNotFinal) {
  agent_.state.models = placement::EngineModels{.served_names = {"chat"}};
  start();
  Reply late = status(404);
  late.delay = kFrontendLagLimit;
  frontend_.replies = {status(404), status(404), late, reply(200, R"({"data":[{"id":"chat"}]})")};
  EXPECT_EQ(send(post(R"({"model":"chat"})")).status, 200);
  EXPECT_EQ(parsed(frontend_.seen.back().body), parsed(R"({"model":"chat"})"));

  frontend_.usual = status(404);
  EXPECT_EQ(send(post(R"({"model":"chat"})")).status, 404);
}

TEST_F(FrontendPathTest, AHeldAdapterGetsTimeToAppearAfterItsBaseModel) {
  start_with_holders({1});
  Reply late = status(404);
  late.delay = kFrontendLagLimit;
  const Reply empty = reply(200, R"({"data":[]})");
  const Reply listed = reply(200, R"({"data":[{"id":"base"}]})");
  frontend_.replies = {status(404), late, empty, status(404), late, listed, status(404)};
  EXPECT_EQ(send(chat("k")).status, 200);
  EXPECT_EQ(frontend_.seen.size(), 8);
}

TEST_F(FrontendPathTest, TheFrontendGetsTheServedNameAndTheClientItsOwn) {
  agent_.state.models = placement::EngineModels{.served_names = {"chat"}};
  frontend_.usual = reply(200, R"({"model":"chat"})");
  start();
  for (const auto& [body, name] :
       {std::pair(R"({"model":"chat"})", "chat"), std::pair(R"({"model":"base"})", "base"),
        std::pair(R"({"model":null})", "base"), std::pair("{}", "base")}) {
    EXPECT_EQ(string_at(parsed(send(post(body)).body), "model"), name);
    EXPECT_EQ(parsed(frontend_.seen.back().body), parsed(R"({"model":"chat"})"));
  }
}

TEST_F(FrontendPathTest, OutsideKvEveryAdapterIsPinnedToAPrefillWorkerThatHoldsIt) {
  add_prefill_worker();
  add_prefill_worker();
  start_with_holders({1, 3});
  for (int i = 0; i < 10; ++i) EXPECT_EQ(send(chat("k")).status, 200);
  EXPECT_EQ(pins("x-prefill-instance-id"), std::set<std::string>{"3"});
  EXPECT_EQ(pins("x-worker-instance-id"), std::set<std::string>{""});
  send(chat("base"));
  EXPECT_FALSE(frontend_.seen.back().headers.find("x-prefill-instance-id"));
}

TEST_F(FrontendPathTest, ARefusedPinIsDrawnAgainAndABadRequestStillEnds) {
  options_.frontend_version = {{1, 3}};
  add_prefill_worker();
  add_new_worker("decode");
  add_new_worker("prefill");
  start_with_holders({1, 2, 3, 4});
  frontend_.replies.assign(30, status(500));
  EXPECT_EQ(send(chat("k")).status, 200);
  EXPECT_EQ(pins("x-prefill-instance-id"), (std::set<std::string>{"2", "4"}));
  EXPECT_FALSE(scrape().contains(R"(reason="errors")"));
  frontend_.usual = status(400);
  EXPECT_EQ(send(chat("k")).status, 400);
}

TEST_F(FrontendPathTest, ALoadOnDemandStaysInAGenerationWithBothRoles) {
  const ScriptedAgent& decode = add_new_worker("decode");
  const ScriptedAgent& prefill = add_new_worker("prefill");
  start();
  EXPECT_EQ(send(chat("a")).status, 200);
  EXPECT_TRUE(agent_.seen.empty());
  EXPECT_FALSE(decode.seen.empty() || prefill.seen.empty());
}

TEST_F(FrontendPathTest, AFrontendThatHasForgottenTheHoldersGetsPins) {
  options_.frontend_router_mode = RouterMode::kKv;
  add_worker();
  start_with_holders({2});
  frontend_.replies = {status(400)};
  EXPECT_EQ(send(chat("k")).worker(), "w1");
  EXPECT_EQ(pins("x-worker-instance-id"), (std::set<std::string>{"", "2"}));
}

TEST_F(FrontendPathTest, AnOldWorkersAnswerCountsOnlyIfItHoldsTheAdapter) {
  options_.frontend_version = {{1, 4}};
  add_worker();
  start_with_holders({2});
  frontend_.replies = {answer_of(1), answer_of(9), answer_of(2)};
  EXPECT_EQ(send(post(R"({"nvext":{"top":1},"model":"k"})")).body, answer_of(2).pieces[0]);
  EXPECT_EQ(parsed(frontend_.seen.back().body),
            parsed(R"({"model":"k","nvext":{"top":1,"extra_fields":["worker_id"]}})"));
}

TEST_F(FrontendPathTest, AnOldFrontendIsNotBelievedAboutAWorkerThatHasLeft) {
  options_.frontend_version = {{1, 3}};
  add_worker();
  start_with_holders({1, 2});
  frontend_.replies = {answer_of(1), answer_of(2)};
  frontend_.replies.front().delay = seconds(40);
  ClientCall& call = begin(chat("k"));
  propagate();
  api.remove("pods", "ns", "w0");
  EXPECT_EQ(finish(call).body, answer_of(2).pieces[0]);
}

// The frontend answers 500 once a role or an adapter has lost its workers, although others remain.
TEST_F(FrontendTest, HoldsARequestThatFailsWhileWorkersStop) {
  add_worker();
  frontend_.replies.assign(2 * kBrokenAttemptsMax, status(500));
  frontend_.replies.front().delay = std::chrono::minutes(2);
  start();
  ClientCall& call = begin(chat("base"));
  loop.run_for(std::chrono::minutes(2) - seconds(1));
  api.remove("pods", "ns", "w1");
  EXPECT_EQ(finish(call).status, 200);
  EXPECT_EQ(frontend_.seen.size(), (2 * kBrokenAttemptsMax) + 1);
}

TEST_F(FrontendTest, RepeatsALongAnswerThatAStopEndsWith503) {
  add_worker();
  frontend_.replies = {{.status = 503,
                        .headers = {},
                        .delay = std::chrono::minutes(2),
                        .pieces = {R"({"message":"Service temporarily unavailable"})"}}};
  start();
  ClientCall& call = begin(chat("a"));
  loop.run_for(std::chrono::minutes(1));
  api.remove("pods", "ns", "w1");
  EXPECT_EQ(finish(call).status, 200);
}

TEST_F(FrontendTest, CountsFailuresAfterAStopAndAfterACrash) {
  add_worker();
  add_worker();
  frontend_.usual = status(500);
  start();
  api.remove("pods", "ns", "w1");
  loop.run_for(2 * kFrontendLagLimit);
  api.patch("pods", "ns", "w2",
            parsed(R"({"status":{"conditions":[{"type":"Ready","status":"False"}]}})"));
  propagate();
  EXPECT_EQ(send(chat("base")).status, 500);
  EXPECT_EQ(frontend_.seen.size(), kBrokenAttemptsMax);
}

TEST_F(FrontendTest, RepeatsAnAbortedAnswerAndNeverPassesItOn) {
  const Reply aborted{.headers = {}, .pieces = {R"({"choices":[{"finish_reason":"abort"}]})"}};
  frontend_.replies = {aborted, status(200)};
  frontend_.usual = aborted;
  start();
  EXPECT_THAT(send(chat("base")).body, Not(HasSubstr("abort")));
  EXPECT_EQ(frontend_.seen.size(), 2);
  EXPECT_EQ(send(chat("base")).status, 502);
}

}  // namespace
}  // namespace dynamod::gateway
