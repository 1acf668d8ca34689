// The mock frontend in front of mock workers on the simulated network.
#include "local/mock/mock_frontend.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "agent/mock_completions.h"
#include "base/document/yaml.h"
#include "testing/scripted_api.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::local {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class MockFrontendTest : public ::testing::Test {
 protected:
  struct Worker {
    Worker(Clock& clock, http::Handler& others) : handler(clock, engine, "base", others) {}

    engine::MockEngine engine;
    agent::MockCompletions handler;
  };

  MockFrontendTest() {
    api.serve_builtin_types();
    net.listen("api:80", api);
  }

  void add_worker(const char* graph, const std::string& adapter) {
    Worker& worker = workers.emplace_back(loop, api);
    EXPECT_TRUE(loop.await(worker.engine.load(adapter, "/adapters/d1")));
    net.listen(fmt::format("10.0.0.{}:9090", workers.size()), worker.handler);
    api.put(*decode_yaml(fmt::format(
        R"({{apiVersion: v1, kind: Pod, metadata: {{namespace: ns, name: w{0}, labels:
              {{nvidia.com/dynamo-graph-deployment-name: {1}}}}},
            status: {{podIP: 10.0.0.{0}, conditions: [{{type: Ready, status: "True"}}]}}}})",
        workers.size(), graph)));
  }

  std::string call(http::Request request) {
    auto response = loop.await(frontend.handle(std::move(request)));
    return fmt::format("{} {}", response->status,
                       *loop.await(http::read_all(std::move(response->body), 1 << 20)));
  }

  std::string chat(const std::string& model) {
    return call({.method = "POST",
                 .target = std::string(agent::kChatPath),
                 .body = http::text_body(R"({"messages":[{}],"model":")" + model + "\"}")});
  }

  testing::SimLoop loop;
  testing::ScriptedApi api{loop.executor(), loop};
  std::list<Worker> workers;
  testing::SimNet net{loop};
  client::KubeClient client{
      net, loop, {.server = {"http", "api", 80, "/"}, .credentials = client::no_credentials()}};
  MockFrontend frontend{client, net, {"ns", "ours"}};
};

TEST_F(MockFrontendTest, FindsTheWorkerOfItsGraphThatHoldsTheAdapter) {
  add_worker("ours", "a");
  add_worker("ours", "b");
  add_worker("ours", "dead");
  add_worker("theirs", "c");
  net.close("10.0.0.3:9090");
  for (int round = 0; round < 3; ++round)
    EXPECT_THAT(chat("b"), HasSubstr("adapter b with digest sha256:d1"));
  EXPECT_THAT(chat("c"), StartsWith("404"));
  const std::string listed = call({.target = std::string(agent::kModelsPath)});
  EXPECT_THAT(listed, HasSubstr(R"("id":"a")"));
  EXPECT_THAT(listed, HasSubstr(R"("id":"b")"));
  EXPECT_THAT(listed, Not(HasSubstr(R"("id":"c")")));
}

TEST_F(MockFrontendTest, IsHealthyWithoutWorkersAndSaysThatNoneAnswers) {
  EXPECT_THAT(call({.target = "/health"}), StartsWith("200"));
  EXPECT_THAT(chat("base"), HasSubstr("no worker of graph ours answers"));
}

}  // namespace
}  // namespace dynamod::local
