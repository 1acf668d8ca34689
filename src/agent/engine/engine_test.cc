// Drivers against answers that were recorded from vLLM 0.14 to 0.31, SGLang 0.5 and Dynamo.
#include <filesystem>
#include <memory>
#include <string>
#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "agent/engine/dynamo_engine.h"
#include "agent/engine/sglang/sglang_engine.h"
#include "agent/engine/vllm_engine.h"
#include "base/document/json.h"
#include "base/task_group.h"
#include "testing/fake_worker.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::engine {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

const char kAddress[] = "127.0.0.1:8000";

// Answers by method and path.
class Script final : public http::Handler {
 public:
  struct Entry {
    int status;
    std::string body;
  };

  Async<http::Response> handle(http::Request request) override {
    const std::string line = request.method + " " + request.target;
    CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), 1 << 20));
    calls.push_back(line + " " + body);
    const auto entry = answers.find(line);
    if (entry == answers.end()) co_return http::text_response(404, R"({"detail":"Not Found"})");
    co_return http::text_response(entry->second.status, entry->second.body);
  }

  std::map<std::string, Entry> answers;
  std::vector<std::string> calls;
};

class EngineTest : public ::testing::Test {
 protected:
  EngineTest() { net.listen(kAddress, script); }

  ~EngineTest() override { EXPECT_TRUE(folders->remove(links)); }

  testing::SimLoop loop;
  testing::SimNet net{loop};
  Script script;
  Url url{"http", "127.0.0.1", 8000, "/"};
  std::unique_ptr<Folders> folders = make_real_folders();
  std::string links = ::testing::TempDir() + "links-" + std::to_string(::getpid());
  SglangPaths paths{*folders, links, "/c"};
};

TEST_F(EngineTest, VllmLoadsByPathAndListsByPath) {
  VllmEngine engine(net, url);
  script.answers["POST /v1/load_lora_adapter"] = {200,
                                                  "Success: LoRA adapter 'a' added successfully."};
  script.answers["POST /v1/unload_lora_adapter"] = {
      404, R"({"error":{"message":"The lora adapter 'a' cannot be found.","code":404}})"};
  script.answers["GET /v1/models"] = {
      200, R"({"object":"list","data":[{"id":"tiny","root":"/m","parent":null},)"
           R"({"id":"a","root":"/c/a","parent":"tiny"}]})"};
  EXPECT_TRUE(loop.await(engine.load("a", "/c/a")));
  EXPECT_TRUE(loop.await(engine.unload("a")));
  EXPECT_THAT(*loop.await(engine.list()), ElementsAre(HeldAdapter{"a", "/c/a"}));
  EXPECT_EQ(script.calls.at(1),
            R"(POST /v1/load_lora_adapter {"lora_name":"a","lora_path":"/c/a"})");
}

// vLLM as far as names go.
class VllmNames final : public http::Handler {
 public:
  Async<http::Response> handle(http::Request request) override {
    CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), 1 << 20));
    if (request.method == "GET") {
      json::array models;
      for (const auto& [name, folder] : folders) {
        models.push_back({{"id", name}, {"root", folder}, {"parent", "tiny"}});
      }
      co_return http::text_response(200, encode_json(json::object{{"data", std::move(models)}}));
    }
    const json::value asked = *decode_json(body);
    const std::string name = string_at(asked, "lora_name");
    calls.push_back(request.target + " " + name);
    if (request.target == "/v1/unload_lora_adapter") {
      folders.erase(name);
    } else if (!folders.try_emplace(name, string_at(asked, "lora_path")).second) {
      co_return http::text_response(
          400, R"({"error":{"message":"The lora adapter 'a' has already been loaded."}})");
    }
    co_return http::text_response(200, "Success");
  }

  std::map<std::string, std::string> folders;
  std::vector<std::string> calls;
};

TEST_F(EngineTest, VllmLoadsUnderANameThatALateLoadHasTaken) {
  VllmNames vllm;
  net.listen("127.0.0.1:8002", vllm);
  VllmEngine engine(net, {"http", "127.0.0.1", 8002, "/"});
  vllm.folders["a"] = "/c/one";
  EXPECT_TRUE(loop.await(engine.load("a", "/c/one")));
  EXPECT_THAT(vllm.calls, ElementsAre("/v1/load_lora_adapter a"));
  EXPECT_TRUE(loop.await(engine.load("a", "/c/two")));
  EXPECT_EQ(vllm.folders["a"], "/c/two");
}

TEST_F(EngineTest, VllmSaysWhyInEveryVersion) {
  VllmEngine engine(net, url);
  for (
      const char* body :
      {R"({"error":{"message":"LoRA rank 64 is greater than max_lora_rank 16.","code":500}})",
       R"({"object":"error","message":"LoRA rank 64 is greater than max_lora_rank 16.","code":400})"}) {
    script.answers["POST /v1/load_lora_adapter"] = {500, body};
    EXPECT_EQ(loop.await(engine.load("a", "/c/a")).error().message,
              "LoRA rank 64 is greater than max_lora_rank 16.");
  }
  script.answers.clear();
  EXPECT_THAT(loop.await(engine.load("a", "/c/a")).error().message, HasSubstr("--enable-lora"));
}

TEST_F(EngineTest, VllmIsReadyWhenItsRoutesAre) {
  VllmEngine engine(net, url);
  EXPECT_EQ(loop.await(engine.health()).state, EngineState::kStarting);
  script.answers["GET /health"] = {200, ""};
  EXPECT_EQ(loop.await(engine.health()).state, EngineState::kNoLora);
  script.answers["POST /v1/load_lora_adapter"] = {400, "{}"};
  EXPECT_EQ(loop.await(engine.health()).state, EngineState::kReady);
  net.close(kAddress);
  EXPECT_THAT(loop.await(engine.health()).message, HasSubstr("connection refused"));
}

TEST_F(EngineTest, AFailedHealthCheckMeansBusyOnlyForSglang) {
  VllmEngine vllm(net, url);
  SglangEngine sglang(net, url, paths);
  script.answers["GET /health"] = {503, ""};
  EXPECT_EQ(loop.await(vllm.health()).cause, HealthCause::kOther);
  EXPECT_EQ(loop.await(sglang.health()).cause, HealthCause::kBusy);
}

TEST_F(EngineTest, TheContextLengthIsThatOfTheBaseModel) {
  VllmEngine engine(net, url);
  script.answers["GET /v1/models"] = {
      200, R"({"data":[{"id":"a","parent":"b"},{"id":"b","max_model_len":512}]})"};
  ASSERT_TRUE(loop.await(engine.list()));
  EXPECT_EQ(engine.max_model_len(), 512U);
}

TEST_F(EngineTest, SglangAnswersWithSuccessOrError) {
  SglangEngine engine(net, url, paths);
  script.answers["POST /load_lora_adapter"] = {
      400, R"({"success":false,"error_message":"LoRA is not enabled.","loaded_adapters":null})"};
  script.answers["POST /unload_lora_adapter"] = {
      400,
      R"({"success":false,"error_message":"LoRA with name a does not exist. Loaded LoRAs: "})"};
  EXPECT_EQ(loop.await(engine.load("a", "/c/a")).error().message, "LoRA is not enabled.");
  EXPECT_TRUE(loop.await(engine.unload("a")));
}

// It would load the adapter again by itself, when somebody asks for it.
TEST_F(EngineTest, SglangFindsNothingWhereAnUnloadedAdapterWas) {
  SglangEngine engine(net, url, paths);
  script.answers["POST /load_lora_adapter"] = {200, R"({"success":true})"};
  script.answers["POST /unload_lora_adapter"] = {200, R"({"success":true})"};
  EXPECT_TRUE(loop.await(engine.load("a/b", "/c/one")));
  const std::string body = script.calls.back();
  const auto start = body.find(links);
  ASSERT_NE(start, std::string::npos);
  const std::string path = body.substr(start, body.find('"', start) - start);
  EXPECT_EQ(std::filesystem::read_symlink(path), "/c/one");
  script.answers["GET /v1/models"] = {
      200, R"({"data":[{"id":"tiny"},{"id":"a/b","parent":"tiny","root":")" + path + R"("}]})"};
  EXPECT_THAT(*loop.await(engine.list()), ElementsAre(HeldAdapter{"a/b", "/c/one"}));

  // One who asks for it between our steps had it loaded.
  script.answers["POST /load_lora_adapter"] = {400, R"({"error_message":"already loaded"})"};
  EXPECT_TRUE(loop.await(engine.load("a/b", "/c/one")));

  EXPECT_TRUE(loop.await(engine.unload("a/b")));
  EXPECT_FALSE(std::filesystem::is_symlink(path));
  EXPECT_FALSE(loop.await(engine.load("a/b", "/c/two")));
}

TEST_F(EngineTest, SglangGetsAnAdapterOfOthersWhereItIs) {
  SglangEngine engine(net, url, paths);
  script.answers["POST /load_lora_adapter"] = {200, R"({"success":true})"};
  EXPECT_TRUE(loop.await(engine.load("a", "/models/a")));
  EXPECT_THAT(script.calls.back(), HasSubstr(R"("/models/a")"));
}

// As vLLM 0.31 and SGLang 0.5 write it.
std::string completion(const std::string& token, const std::string& likeliest) {
  return R"({"object":"text_completion","choices":[{"index":0,"text":")" + token +
         R"(","logprobs":{"tokens":[")" + token + R"("],"top_logprobs":[)" + likeliest + "]}}]}";
}

TEST_F(EngineTest, EachIsAskedForItsAdapterInItsOwnWords) {
  script.answers["GET /v1/models"] = {200,
                                      R"({"data":[{"id":"tiny"},{"id":"a","parent":"tiny"}]})"};
  script.answers["POST /v1/completions"] = {200, completion(" Rex", R"({" Rex":-0.5," Tom":-2})")};
  VllmEngine vllm(net, url);
  SglangEngine sglang(net, url, paths);
  DynamoEngine dynamo(net, url, DynamoFrontend{url, "tiny"});
  const NextToken expected{" Rex", {{" Rex", -0.5}, {" Tom", -2}}};
  const std::tuple<Engine*, std::string, std::string> cases[] = {
      {&vllm, "", R"("model":"tiny")"},   {&vllm, "a", R"("model":"a")"},
      {&sglang, "", R"("model":"tiny")"}, {&sglang, "a", R"("lora_path":"a")"},
      {&dynamo, "", R"("model":"tiny")"}, {&dynamo, "a", R"("model":"a")"},
  };
  for (const auto& [engine, adapter, asked] : cases) {
    SCOPED_TRACE(std::string(engine->kind()) + " " + adapter);
    EXPECT_EQ(*loop.await(engine->next_token(adapter)), expected);
    EXPECT_THAT(script.calls.back(), HasSubstr(asked));
  }
  script.answers["POST /v1/completions"] = {404, R"({"message":"Model not found","code":404})"};
  EXPECT_EQ(loop.await(vllm.next_token("a")).error().kind, Error::Kind::kNotFound);
  DynamoEngine alone(net, url);
  EXPECT_THAT(loop.await(alone.next_token("a")).error().message, HasSubstr("--frontend-url"));
}

// Dynamo's frontend before two workers, which answer in turn. The numbers need all of their 64
// bits.
class Turns final : public http::Handler {
 public:
  Async<http::Response> handle(http::Request request) override {
    CO_TRY(const std::string body, co_await http::read_all(std::move(request.body), 1 << 20));
    bodies.push_back(body);
    const bool first = bodies.size() % 2 == 1;
    co_return http::text_response(
        200, first
                 ? R"({"choices":[{"text":" Tom"}],"nvext":{"worker_id":{"decode_worker_id":17}}})"
                 : R"({"choices":[{"text":" Rex"}],)"
                   R"("nvext":{"worker_id":{"decode_worker_id":17647864012518620437}}})");
  }

  std::vector<std::string> bodies;
};

TEST_F(EngineTest, DynamosInstanceComesOnlyFromARecentReading) {
  MetricsReader metrics(loop.executor(), loop, net, url, engines::EngineKind::kDynamo);
  DynamoEngine engine(net, url, std::nullopt, &metrics);
  script.answers["GET /metrics"] = {200, R"(requests{worker_id="5"} 0)"};
  EXPECT_EQ(loop.await(engine.find_instance(loop.now())).id, 5U);
  EXPECT_EQ(loop.await(engine.find_instance(loop.now() + std::chrono::hours(1))).id, 0U);
  loop.await(metrics.stop());
}

TEST_F(EngineTest, DynamoIsAskedUntilItsOwnWorkerAnswers) {
  Turns frontend;
  net.listen("127.0.0.1:8001", frontend);
  MetricsReader metrics(loop.executor(), loop, net, url, engines::EngineKind::kDynamo);
  DynamoEngine engine(net, url, DynamoFrontend{{"http", "127.0.0.1", 8001, "/"}, "tiny"}, &metrics);
  script.answers["GET /metrics"] = {200, "uptime 3\nrequests{worker_id=\"f4e9ced126927d15\"} 0\n"};
  EXPECT_EQ(loop.await(engine.next_token("a"))->token, " Rex");
  EXPECT_THAT(frontend.bodies.back(), HasSubstr(R"("backend_instance_id":17647864012518620437)"));
  script.answers["GET /metrics"] = {200, R"(requests{worker_id="5"} 0)"};
  EXPECT_EQ(loop.await(engine.next_token("a")).error().kind, Error::Kind::kUnavailable);
  loop.await(metrics.stop());
}

TEST(NextToken, IsTheSameButForRounding) {
  const NextToken base{" Rex", {{" Rex", -0.5}, {" Tom", -2}}};
  EXPECT_TRUE(is_same(base, {" Rex", {{" Rex", -0.50001}, {" Tom", -2.00001}}}));
  EXPECT_FALSE(is_same(base, {" Rex", {{" Rex", -0.501}, {" Tom", -2}}}));
  EXPECT_FALSE(is_same(base, {" Rex", {{" Rex", -0.5}, {" Kim", -2}}}));
  EXPECT_FALSE(is_same({" Rex", {}}, {" Tom", {}}));
  EXPECT_FALSE(read_next_token("[]"));
  EXPECT_FALSE(read_next_token(R"({"choices":[]})"));
}

TEST_F(EngineTest, DynamoNeverKeepsUnknownWeights) {
  dynamod::testing::FakeWorker worker(loop.executor(), loop);
  net.listen(kAddress, worker);
  DynamoEngine engine(net, url);
  EXPECT_EQ(loop.await(engine.health()).state, EngineState::kReady);
  EXPECT_TRUE(loop.await(engine.load("a", "/c/one")));
  EXPECT_TRUE(loop.await(engine.load("a", "/c/two")));
  EXPECT_EQ(worker.adapters().at("a"), "file:///c/two");
  EXPECT_THAT(*loop.await(engine.list()), ElementsAre(HeldAdapter{"a", ""}));
  worker.set_source("file:///c/bad", {.rank = 64});
  EXPECT_THAT(loop.await(engine.load("b", "/c/bad")).error().message, HasSubstr("max_lora_rank"));
  worker.set_state(dynamod::testing::FakeState::kNoHandlers);
  EXPECT_EQ(loop.await(engine.health()).state, EngineState::kNoLora);
  loop.await(worker.stop());
}

TEST_F(EngineTest, DynamoUnloadsWhenTheLastStreamHasEnded) {
  dynamod::testing::FakeWorker worker(loop.executor(), loop);
  net.listen(kAddress, worker);
  DynamoEngine engine(net, url);
  EXPECT_TRUE(loop.await(engine.load("a", "/c/one")));
  worker.begin_request("a");
  std::optional<Result<>> unloaded;
  TaskGroup tasks(loop.executor());
  tasks.spawn("unload", [](DynamoEngine* from, std::optional<Result<>>* into) -> Async<> {
    *into = co_await from->unload("a");
    co_return Result<>();
  }(&engine, &unloaded));
  loop.run_for(std::chrono::minutes(9));
  EXPECT_FALSE(unloaded);
  worker.end_request("a");
  loop.await(tasks.wait_idle());
  EXPECT_TRUE(unloaded && *unloaded);
  loop.await(worker.stop());
}

}  // namespace
}  // namespace dynamod::engine
