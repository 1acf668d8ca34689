// What callers of an agent see, beside what a stock worker answers, and what the engine is asked.
#include <chrono>
#include <tuple>

#include "agent/agent_fixture.h"
#include "base/text/hash.h"
#include "testing/fake_worker.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

// Without the agent's own fields.
std::string as_stock(std::string body) {
  for (const char* field : {",\"adapters\":", ",\"reason\":"}) {
    if (const auto place = body.find(field); place != std::string::npos) body.erase(place) += '}';
  }
  return body;
}

TEST_F(AgentTest, AnswersAsAStockWorkerDoes) {
  engine.engine_kind = "dynamo";
  dynamod::testing::FakeWorker stock(loop.executor(), loop);
  const std::string missing = "file:///no/such/dir";
  stock.set_source(missing, {.kind = dynamod::testing::FakeSource::Kind::kMissing});
  const auto post = [](const std::string& name, const std::string& source) {
    return worker::encode_load_request({name, source});
  };
  const std::vector<std::tuple<std::string, std::string, std::string>> calls = {
      {"GET", "/v1/loras", ""},
      {"POST", "/v1/loras", post("alpha", uri("one"))},
      {"POST", "/v1/loras", post("alpha", uri("one"))},
      {"GET", "/v1/loras", ""},
      {"POST", "/v1/loras", post("org/x", uri("two"))},
      {"POST", "/v1/loras", post("org_x", uri("two"))},
      {"POST", "/v1/loras", post("tiny", uri("two"))},
      {"POST", "/v1/loras", post("", uri("two"))},
      {"POST", "/v1/loras", post("n", missing)},
      {"POST", "/v1/loras", "{bad"},
      {"PUT", "/v1/loras", ""},
      {"GET", "/v1/loras/alpha", ""},
      {"DELETE", "/v1/loras/", ""},
      {"DELETE", "/v1/loras/org/x", ""},
      {"DELETE", "/v1/loras/alpha", ""},
      {"GET", "/v1/other", ""},
  };
  for (const auto& [method, target, body] : calls) {
    SCOPED_TRACE(method + " " + target + " " + body);
    const auto [status, answer] = call(method, target, body);
    http::Request request{.method = method, .target = target};
    if (!body.empty()) request.headers.set("Content-Type", "application/json");
    if (!body.empty()) request.body = http::text_body(body);
    auto expected = loop.await(stock.handle(std::move(request)));
    ASSERT_TRUE(expected);
    EXPECT_EQ(status, expected->status);
    EXPECT_EQ(as_stock(answer), *loop.await(http::read_all(std::move(expected->body), 1 << 20)));
  }
  loop.await(stock.stop());
}

TEST_F(AgentTest, TenCallersAreOneLoad) {
  engine.latency = 1s;
  std::vector<std::string> answers;
  TaskGroup callers(loop.executor());
  for (int i = 0; i < 10; ++i) {
    callers.spawn("load",
                  [](Adapters* to, std::string from, std::vector<std::string>* into) -> Async<> {
                    const worker::LoadRequest wanted{"a", std::move(from)};
                    const Reply reply = co_await to->load(wanted, Adapters::Wait::kForTheEnd);
                    into->push_back(reply.body);
                    co_return Result<>();
                  }(adapters, uri("one"), &answers));
  }
  loop.await(callers.wait_idle());
  EXPECT_THAT(engine.calls, ElementsAre("load a"));
  EXPECT_EQ(std::ranges::count(answers, loaded("a").body), 1);
  EXPECT_EQ(std::ranges::count(answers, already_loaded("a").body), 9);
}

TEST_F(AgentTest, OneFetchIsEnoughForManyNames) {
  load("z", uri("one"));
  const std::size_t once = std::exchange(files->reads, 0);
  EXPECT_GT(once, 0U);
  for (const char* name : {"a", "b", "c"}) {
    call("POST", "/v1/loras", worker::encode_load_request({name, uri("two")}), "respond-async");
  }
  loop.run_for(1s);
  EXPECT_EQ(engine.held.size(), 4U);
  EXPECT_EQ(files->reads, once);
}

TEST_F(AgentTest, ALoadGoesOnWithoutItsCaller) {
  engine.latency = 1min;
  TaskGroup caller(loop.executor());
  caller.spawn("load", [](Adapters* to, std::string from) -> Async<> {
    const worker::LoadRequest wanted{"a", std::move(from)};
    (void)co_await to->load(wanted, Adapters::Wait::kForTheEnd);
    co_return Result<>();
  }(adapters, uri("one")));
  loop.run_for(1s);
  loop.await(caller.stop());
  loop.run_for(2min);
  EXPECT_EQ(engine.held.size(), 1U);
  EXPECT_THAT(list(), HasSubstr(R"("state":"Loaded")"));
}

TEST_F(AgentTest, OneOfTwoNamesThatDynamoCannotTellApartIsLoaded) {
  engine.engine_kind = "dynamo";
  for (const char* name : {"org/x", "org_x"}) {
    call("POST", "/v1/loras", worker::encode_load_request({name, uri("one")}), "respond-async");
  }
  loop.run_for(1s);
  EXPECT_EQ(engine.held.size(), 1U);
  EXPECT_THAT(list(), HasSubstr("model update can only change runtime_config.taints"));
}

TEST_F(AgentTest, NamesWithOneLoraIdConflictOnlyBesideDynamo) {
  load("adapter-36748", uri("one"));
  load("adapter-51988", uri("two"));
  EXPECT_EQ(engine.held.size(), 2U);
  unload("adapter-36748");
  unload("adapter-51988");
  engine.engine_kind = "dynamo";
  load("adapter-36748", uri("one"));
  EXPECT_THAT(load("adapter-51988", uri("two")), HasSubstr("NameConflict"));
  unload("adapter-36748");
  EXPECT_EQ(load("adapter-51988", uri("two")), loaded("adapter-51988").body);
}

TEST_F(AgentTest, AnotherSourceReplacesTheWeights) {
  load("a", uri("one"));
  const std::string before = folder_of("a");
  EXPECT_EQ(load("a", uri("two")), swapped("a").body);
  EXPECT_NE(folder_of("a"), before);
  EXPECT_THAT(engine.calls, ElementsAre("load a", "unload a", "load a"));
  EXPECT_FALSE(std::filesystem::exists(before) && store->cache().holds()->size() != 1);
}

TEST_F(AgentTest, NewContentOfTheSameSourceReplacesTheWeights) {
  load("a", uri("one"));
  write_adapter(folder.path() + "/one", {.content = '\3'});
  EXPECT_EQ(load("a", uri("one")), swapped("a").body);
}

TEST_F(AgentTest, AnAdapterStaysWhenItsSourceIsGone) {
  load("a", uri("one"));
  std::filesystem::remove_all(folder.path() + "/one");
  EXPECT_EQ(load("a", uri("one")), already_loaded("a").body);
  EXPECT_THAT(load("a", uri("none")), HasSubstr(R"("reason":"SourceNotFound")"));
  EXPECT_THAT(engine.calls, ElementsAre("load a"));
  EXPECT_THAT(list(), HasSubstr(R"("loras":{"a":)"));
}

TEST_F(AgentTest, BadNewContentOfTheSameSourceIsSaid) {
  load("a", uri("one"));
  adapter::write_text(folder.path() + "/one/adapter_model.safetensors", "cut");
  EXPECT_THAT(load("a", uri("one")), HasSubstr(R"("reason":"InvalidAdapter")"));
  EXPECT_THAT(engine.calls, ElementsAre("load a"));
  EXPECT_THAT(list(), HasSubstr(R"("loras":{"a":)"));
}

TEST_F(AgentTest, WhatTheEngineCannotServeNeverReachesIt) {
  load("a", uri("one"));
  write_adapter(folder.path() + "/big", {.rank = 64});
  const std::string answer = load("a", uri("big"));
  EXPECT_THAT(answer, HasSubstr("LoRA rank 64 is greater than max_lora_rank 16"));
  EXPECT_THAT(answer, HasSubstr(R"("reason":"RankTooHigh")"));
  EXPECT_THAT(engine.calls, ElementsAre("load a"));
}

TEST_F(AgentTest, AFailedReplacementPutsTheOldOneBack) {
  load("a", uri("one"));
  const std::string before = folder_of("a");
  engine.load_failures[""] = {Error::Kind::kInternal,
                              "The size of tensor a (64) must match the size of tensor b (96)"};
  const std::string answer = load("a", uri("two"));
  EXPECT_THAT(answer, HasSubstr("The size of tensor a"));
  EXPECT_THAT(answer, HasSubstr("is served again"));
  EXPECT_THAT(answer, HasSubstr(R"("reason":"InvalidAdapter")"));
  EXPECT_EQ(folder_of("a"), before);
  EXPECT_THAT(list(), HasSubstr(R"("loras":{"a":)"));
  EXPECT_THAT(list(), HasSubstr(R"("source":")" + sha256_hex(uri("one"))));
  EXPECT_THAT(list(), HasSubstr("sha256:" + store->cache().digest_of(before)));
}

// One of --lora-modules, say.
TEST_F(AgentTest, AFailedReplacementPutsBackWhatOthersHadLoaded) {
  engine.held["a"] = "/models/a";
  loop.run_for(6s);
  engine.load_failures[""] = {Error::Kind::kInternal, "out of memory"};
  EXPECT_THAT(load("a", uri("two")), HasSubstr("is served again"));
  EXPECT_EQ(folder_of("a"), "/models/a");
  engine.load_failures[""] = {Error::Kind::kMayHaveArrived, "connection reset"};
  engine.load_failures["/models/a"] = {Error::Kind::kUnavailable, "connection refused"};
  EXPECT_THAT(load("a", uri("one")), HasSubstr("comes back when the engine answers"));
  loop.run_for(10s);
  EXPECT_EQ(folder_of("a"), "/models/a");
}

TEST_F(AgentTest, AnEngineThatDiesInAReplacementGetsTheOldOneAgain) {
  load("a", uri("one"));
  const std::string before = folder_of("a");
  engine.load_failures[""] = {Error::Kind::kMayHaveArrived, "connection reset"};
  engine.load_failures[before] = {Error::Kind::kUnavailable, "connection refused"};
  EXPECT_THAT(load("a", uri("two")), HasSubstr("comes back when the engine answers"));
  EXPECT_THAT(list(), HasSubstr(R"("loras":{},"count":0)"));
  loop.run_for(10s);
  EXPECT_EQ(folder_of("a"), before);
  EXPECT_THAT(list(), HasSubstr(R"("state":"Loaded")"));
}

TEST_F(AgentTest, WhatTheEngineRefusedIsNotTriedAgainOverWhatWorks) {
  load("a", uri("one"));
  engine.load_failures[""] = {Error::Kind::kInternal, "out of memory"};
  load("a", uri("two"));
  engine.calls.clear();
  EXPECT_THAT(load("a", uri("two")), HasSubstr("out of memory"));
  EXPECT_THAT(engine.calls, IsEmpty());
  loop.run_for(10min);
  EXPECT_EQ(load("a", uri("two")), swapped("a").body);
}

TEST_F(AgentTest, ProvesAnEffectWhenAsked) {
  EXPECT_EQ(prove("a", uri("one")), loaded("a").body);
  EXPECT_THAT(engine.calls, ElementsAre("load a", "ask a", "ask base"));
  EXPECT_THAT(list(), HasSubstr(R"("message":"proven: )"));
  stop();
  start();
  EXPECT_THAT(list(), HasSubstr(R"("message":"proven: )"));
  EXPECT_EQ(prove("a", uri("one")), already_loaded("a").body);  // it need not be asked again
  EXPECT_THAT(engine.calls, ElementsAre("load a", "ask a", "ask base"));
}

TEST_F(AgentTest, RefusesWhatHasNoEffect) {
  load("b", uri("two"));
  engine.idle.insert(folder_of("b"));
  const std::string answer = prove("a", uri("two"));
  EXPECT_THAT(answer, HasSubstr(R"("reason":"NoEffect")"));
  EXPECT_THAT(list(), HasSubstr(R"("loras":{"b":)"));
  EXPECT_THAT(list(), HasSubstr(R"("count":1)"));
  // Over one that works, which comes back; and of one that was loaded without being asked.
  load("a", uri("one"));
  const std::string before = folder_of("a");
  EXPECT_THAT(prove("a", uri("two")), HasSubstr("is served again"));
  EXPECT_EQ(folder_of("a"), before);
  EXPECT_THAT(prove("b", uri("two")), HasSubstr("NoEffect"));
  EXPECT_THAT(engine.held, ElementsAre(std::pair<const std::string, std::string>("a", before)));
}

TEST_F(AgentTest, AnAdapterIsLoadedWhereNothingCanBeProven) {
  engine.answer_failure = {Error::Kind::kInvalid, "no model runs"};
  EXPECT_EQ(prove("a", uri("one")), loaded("a").body);
  EXPECT_THAT(list(), HasSubstr("not proven: no model runs"));
  engine.answer_failure.reset();
  engine.idle.insert(folder_of("a"));
  EXPECT_THAT(prove("a", uri("one")), HasSubstr("NoEffect"));  // it is asked again
}

TEST_F(AgentTest, ALoadWithoutAnAnswerIsLookedFor) {
  engine.load_failures[""] = {Error::Kind::kTimeout, "no answer"};
  EXPECT_THAT(load("a", uri("one")), HasSubstr(R"("reason":"Timeout")"));
  EXPECT_THAT(list(), Not(HasSubstr(R"("loras":{"a":)")));
}

TEST_F(AgentTest, ALoadThatEndsAfterItWasGivenUpIsFound) {
  engine.lingering = 1h;
  engine.load_failures[""] = {Error::Kind::kTimeout, "no answer"};
  load("a", uri("one"));
  const std::string one = store->cache().folder_of(*store->cache().holds()->begin());
  loop.run_for(30min);
  engine.held["a"] = one;
  loop.run_for(6s);
  EXPECT_THAT(list(), HasSubstr(R"("source":")" + sha256_hex(uri("one"))));
  EXPECT_THAT(list(), HasSubstr(R"("state":"Loaded")"));
  loop.run_for(2h);
  EXPECT_EQ(store->cache().holds()->size(), 1U);
}

TEST_F(AgentTest, ALateLoadThatNobodyCanTellFromAnotherIsUndone) {
  engine.lingering = 1h;
  engine.says_folders = false;
  engine.load_failures[""] = {Error::Kind::kTimeout, "no answer"};
  load("a", uri("one"));
  engine.held["a"] = "/one/or/another";
  loop.run_for(6s);
  EXPECT_THAT(engine.held, IsEmpty());
  EXPECT_EQ(load("a", uri("one")), loaded("a").body);
}

// The first load may come after the second was refused.
TEST_F(AgentTest, AGivenUpLoadIsKnownAfterAnotherSourceWasRefused) {
  engine.load_failures[""] = {Error::Kind::kTimeout, "no answer"};
  load("a", uri("one"));
  const std::string one = store->cache().folder_of(*store->cache().holds()->begin());
  write_adapter(folder.path() + "/big", {.rank = 64});
  EXPECT_THAT(load("a", uri("big")), HasSubstr("RankTooHigh"));
  engine.held["a"] = one;
  loop.run_for(6s);
  EXPECT_THAT(list(), HasSubstr(R"("source":")" + sha256_hex(uri("one"))));
  loop.run_for(2h);
  EXPECT_EQ(store->cache().holds()->size(), 1U);
}

TEST_F(AgentTest, LetsGoOfALoadThatNeverEnds) {
  engine.load_failures[""] = {Error::Kind::kTimeout, "no answer"};
  load("a", uri("one"));
  loop.run_for(59min);
  EXPECT_EQ(store->cache().holds()->size(), 1U);
  loop.run_for(2min);
  EXPECT_THAT(*store->cache().holds(), IsEmpty());
}

TEST_F(AgentTest, MayAnswerBeforeItIsDone) {
  engine.latency = 1min;
  const auto [status, body] =
      call("POST", "/v1/loras", worker::encode_load_request({"a", uri("one")}), "respond-async");
  EXPECT_EQ(status, 202);
  loop.run_for(1s);
  EXPECT_THAT(list(), HasSubstr(R"("state":"Loading")"));
  loop.run_for(2min);
  EXPECT_THAT(list(), HasSubstr(R"("state":"Loaded")"));
}

TEST_F(AgentTest, AbsentIsUnloaded) {
  load("b", uri("one"));
  const auto [status, body] = call("DELETE", "/v1/loras/a");
  EXPECT_EQ(status, 200);
  EXPECT_THAT(body, HasSubstr("LoRA adapter 'a' not found. Available LoRAs: ['b']"));
}

TEST_F(AgentTest, UnloadsWhatOnlyTheEngineKnows) {
  engine.held["a"] = "/models/a";
  EXPECT_THAT(unload("a"), HasSubstr(R"("status":"success")"));
  EXPECT_THAT(engine.held, IsEmpty());
}

TEST_F(AgentTest, SaysThatTheEngineStarts) {
  engine.state = engine::EngineState::kStarting;
  loop.run_for(10s);
  EXPECT_EQ(call("GET", "/health").first, 503);
  EXPECT_THAT(list(), HasSubstr("LoRA management not available: no 'list_loras'"));
  EXPECT_THAT(load("a", uri("one")), HasSubstr("no 'load_lora'"));
  engine.state = engine::EngineState::kReady;
  loop.run_for(2s);
  EXPECT_EQ(call("GET", "/live").first, 200);
}

TEST_F(AgentTest, LoadsAgainWhatARestartedEngineLost) {
  load("a", uri("one"));
  std::filesystem::remove_all(folder.path() + "/one");
  const auto held = std::exchange(engine.held, {});
  engine.load_failures[""] = {Error::Kind::kUnavailable, "connection refused"};
  loop.run_for(6s);
  EXPECT_THAT(list(), HasSubstr(R"("loras":{},"count":0)"));
  EXPECT_THAT(list(), HasSubstr("connection refused"));
  loop.run_for(10s);
  EXPECT_EQ(engine.held, held);
  EXPECT_THAT(list(), HasSubstr(R"("state":"Loaded")"));
}

TEST_F(AgentTest, ARestartedEngineGetsNothingThatIsKnownToBeDamaged) {
  load("a", uri("one"));
  ASSERT_FALSE(
      *store->cache().remove(store->cache().digest_of(folder_of("a"))));  // as `cache verify`
  engine.held.clear();
  loop.run_for(6s);
  EXPECT_THAT(engine.held, IsEmpty());
  EXPECT_THAT(list(), HasSubstr("its files in the cache are damaged"));
  EXPECT_EQ(load("a", uri("one")), loaded("a").body);
}

// Started with --lora-modules a=/models/a, say.
TEST_F(AgentTest, LoadsAgainWhatARestartedEngineHasFromElsewhere) {
  load("a", uri("one"));
  const std::string ours = folder_of("a");
  engine.held["a"] = "/models/a";
  loop.run_for(10s);
  EXPECT_EQ(folder_of("a"), ours);
}

TEST_F(AgentTest, KnowsAfterARestartWhatItsEngineHolds) {
  load("a", uri("one"));
  load("b", uri("two"));
  engine.held.erase("b");
  stop();
  start();
  EXPECT_THAT(list(), HasSubstr(R"("loras":{"a":)"));
  EXPECT_EQ(load("a", uri("one")), already_loaded("a").body);
  EXPECT_EQ(load("b", uri("two")), loaded("b").body);
}

TEST_F(AgentTest, KilledInTheMiddleItTrustsTheEngineAlone) {
  for (const bool says_folders : {true, false}) {
    engine.says_folders = says_folders;
    load("a", uri("one"));
    engine.latency = 1min;
    call("POST", "/v1/loras", worker::encode_load_request({"a", uri("two")}), "respond-async");
    loop.run_for(1s);
    const std::string two = store->cache().folder_of(*store->cache().holds()->begin());
    stop();
    engine.latency = {};
    engine.held["a"] = two;  // it had gone on
    start();
    const std::string seen = list();
    if (says_folders) EXPECT_THAT(seen, HasSubstr("sha256:" + store->cache().digest_of(two)));
    if (!says_folders) EXPECT_THAT(seen, HasSubstr(R"("source":")" + sha256_hex(uri("one"))));
    unload("a");
  }
}

TEST_F(AgentTest, KilledBetweenUnloadAndLoadItPutsTheOldOneBack) {
  load("a", uri("one"));
  const std::string before = folder_of("a");
  engine.latency = 1min;
  call("POST", "/v1/loras", worker::encode_load_request({"a", uri("two")}),
       "respond-async, wait=0");
  loop.run_for(1s);
  stop();
  ASSERT_THAT(engine.held, IsEmpty());
  engine.latency = {};
  start();
  EXPECT_EQ(folder_of("a"), before);
  EXPECT_EQ(load("a", uri("one")), already_loaded("a").body);
}

TEST_F(AgentTest, SeesAtOnceThatTheEngineDiedOfAnUnload) {
  load("a", uri("one"));
  engine.dies_of_unload = true;
  EXPECT_EQ(unload("a"), unloaded("a").body);
  EXPECT_EQ(call("GET", "/health").first, 503);
}

TEST_F(AgentTest, RefusesABodyThatIsTooLong) {
  EXPECT_EQ(call("POST", "/v1/loras", std::string(3 << 20, ' ')).first, 413);
}

TEST_F(AgentTest, AReplacementThatNeverBeganIsForgotten) {
  engine.says_folders = false;
  load("a", uri("one"));
  engine.unload_failure = {Error::Kind::kInvalid, "busy"};
  EXPECT_THAT(load("a", uri("two")), HasSubstr("busy"));
  engine.unload_failure.reset();
  stop();
  start();
  EXPECT_THAT(list(), HasSubstr(R"("source":")" + sha256_hex(uri("one"))));
  EXPECT_EQ(engine.held.size(), 1U);
}

TEST_F(AgentTest, LetsGoOfWhatIsNotHeld) {
  load("a", uri("one"));
  load("b", uri("one"));
  unload("a");
  EXPECT_EQ(store->cache().holds()->size(), 1U);
  unload("b");
  EXPECT_THAT(*store->cache().holds(), IsEmpty());
}

TEST_F(AgentTest, KeepsFilesThatStreamsMayStillRead) {
  engine.lingering = 1h;
  load("a", uri("one"));
  unload("a");
  loop.run_for(59min);
  EXPECT_EQ(store->cache().holds()->size(), 1U);
  loop.run_for(2min);
  EXPECT_THAT(*store->cache().holds(), IsEmpty());
}

TEST_F(AgentTest, KeepsFilesOfStreamsThroughItsOwnRestart) {
  engine.lingering = 1h;
  load("a", uri("one"));
  unload("a");
  stop();
  start();
  loop.run_for(59min);
  EXPECT_EQ(store->cache().holds()->size(), 1U);
  loop.run_for(2min);
  EXPECT_THAT(*store->cache().holds(), IsEmpty());
}

// As after a day without an agent, or under another name.
TEST_F(AgentTest, HoldsAgainWhatItsEngineHas) {
  load("a", uri("one"));
  const std::string digest = store->cache().digest_of(folder_of("a"));
  stop();
  std::filesystem::remove_all(folder.path() + "/cache/holds/agent");
  start();
  EXPECT_THAT(*store->cache().holds(), ElementsAre(digest));
}

TEST_F(AgentTest, AnUnloadWithoutAnAnswerIsNotUndone) {
  load("a", uri("one"));
  engine.unload_failure = {Error::Kind::kTimeout, "no answer"};
  EXPECT_THAT(unload("a"), HasSubstr("Failed to remove LoRA 'a'"));
  engine.held.clear();
  loop.run_for(10s);
  EXPECT_THAT(engine.held, IsEmpty());
  EXPECT_THAT(list(), HasSubstr(R"("loras":{},"count":0)"));
}

TEST_F(AgentTest, MetricsAreServed) {
  load("a", uri("one"));
  const std::string text = call("GET", "/metrics").second;
  EXPECT_THAT(text, HasSubstr("dynamod_agent_adapters 1"));
  EXPECT_THAT(text, HasSubstr("dynamod_agent_changes_total{result=\"success\"} 1"));
}

}  // namespace
}  // namespace dynamod::agent
