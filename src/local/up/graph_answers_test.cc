// The answer to a new graph comes with its pods, or after a second.
#include "local/up/graph_answers.h"

#include "http/client/handler_transport.h"
#include "local/apiserver/api_server_fixture.h"
#include "local/up/served_kinds.h"

namespace dynamod::cli {

namespace {

using namespace std::chrono_literals;

constexpr std::string_view kGraphs =
    "/apis/nvidia.com/v1beta1/namespaces/default/dynamographdeployments";
constexpr std::string_view kGraph =
    R"({"apiVersion":"nvidia.com/v1beta1","kind":"DynamoGraphDeployment",
  "metadata":{"name":"g"},"spec":{"components":[{"name":"a",
  "replicas":2,"podTemplate":{"spec":{"containers":[{"name":"main","image":"x:1.0.0"}]}}}]}})";

class GraphAnswersTest : public apiserver::ApiServerTest {
 protected:
  GraphAnswersTest() {
    for (const auto& definition : served_definitions())
      ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
          encode_json(definition));
    settle();
  }

  void make_pod(const std::string& name, const std::string& graph) {
    const auto made = ask("POST", "/api/v1/namespaces/default/pods",
                          R"({"metadata":{"name":")" + name + R"(","labels":{
          "nvidia.com/dynamo-graph-deployment-name":")" +
                              graph + R"("}},"spec":{"containers":[{"name":"a","image":"b"}]}})");
    EXPECT_EQ(made.status, 201) << made.text;
  }

  void create(std::string target) { tasks_.spawn("create", create_graph(std::move(target))); }

  Async<> create_graph(std::string target) {
    http::Request request{
        .method = "POST",
        .target = std::move(target),
        .headers = {{"Authorization", "Bearer " + std::string(apiserver::kAdminToken)},
                    {"Content-Type", "application/json"}},
        .body = http::text_body(std::string(kGraph))};
    CO_TRY(const http::Response response, co_await answers_.handle(std::move(request)));
    status_ = response.status;
    co_return Result<>{};
  }

  http::HandlerTransport transport_{loop_, *server_};
  client::KubeClient client_{transport_, loop_, access()};
  GraphAnswers answers_{*server_, client_, loop_};
  int status_ = 0;
  TaskGroup tasks_{loop_.executor()};

 private:
  static client::ClusterAccess access() {
    client::ClusterAccess access;
    access.credentials = client::fixed_token(std::string(apiserver::kAdminToken));
    return access;
  }
};

TEST_F(GraphAnswersTest, ComeWithThePods) {
  create(std::string(kGraphs));
  make_pod("other", "another");
  make_pod("a", "g");
  loop_.run_for(100ms);
  EXPECT_EQ(status_, 0);
  make_pod("b", "g");
  loop_.run_for(100ms);
  EXPECT_EQ(status_, 201);
  loop_.await(tasks_.stop());
}

TEST_F(GraphAnswersTest, DoNotWaitForPodsThatDoNotCome) {
  create(std::string(kGraphs) + "?dryRun=All");
  loop_.run_for(100ms);
  EXPECT_EQ(status_, 201);
  status_ = 0;
  create(std::string(kGraphs));
  loop_.run_for(900ms);
  EXPECT_EQ(status_, 0);
  loop_.run_for(200ms);
  EXPECT_EQ(status_, 201);
  loop_.await(tasks_.stop());
}

}  // namespace

}  // namespace dynamod::cli
