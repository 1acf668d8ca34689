// Which container is meant, and what is refused, in Kubernetes' words.
#include "local/apiserver/pod_requests.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "local/apiserver/api_server_fixture.h"
#include "testing/fake_pods.h"

namespace dynamod::apiserver {
namespace {

using ::testing::HasSubstr;

constexpr std::string_view kPods = "/api/v1/namespaces/default/pods";

class PodRequestsTest : public ApiServerTest {
 protected:
  PodRequestsTest() {
    pod_streams_ = &pods;
    restart();
    add("web", R"({"name":"a","image":"i"})", "n1");
    add("two", R"({"name":"a","image":"i"},{"name":"b","image":"i"})", "n1");
    add("new", R"({"name":"a","image":"i"})", "");
  }

  void add(const std::string& name, const std::string& containers, const std::string& node) {
    const std::string pod = R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":")" + name +
                            R"("},"spec":{"nodeName":")" + node + R"(","containers":[)" +
                            containers + "]}}";
    EXPECT_EQ(ask("POST", std::string(kPods), pod).status, 201);
  }

  TestAnswer get(const std::string& path, http::Headers headers = {}) {
    return ask("GET", std::string(kPods) + "/" + path, "", std::move(headers));
  }

  testing::FakePods pods{loop_.executor()};
};

TEST_F(PodRequestsTest, GivesTheLogOfTheOnlyContainer) {
  const TestAnswer answer = get("web/log?tailLines=2&sinceSeconds=60&follow=true&timestamps=true",
                                {{"Accept", "text/plain"}});
  EXPECT_EQ(answer.status, 200);
  EXPECT_EQ(answer.text, "one\ntwo\n");
  EXPECT_EQ(answer.headers.get("Content-Type"), "text/plain");
  EXPECT_EQ(pods.last_log.container, "a");
  EXPECT_EQ(pods.last_log.tail_lines, 2);
  EXPECT_TRUE(pods.last_log.follow && pods.last_log.timestamps && !pods.last_log.previous);
  EXPECT_EQ(*pods.last_log.since, loop_.wall() - std::chrono::seconds(60));
  EXPECT_EQ(get("new/log").status, 204) << "no node, no output";
}

TEST_F(PodRequestsTest, RefusesInTheWordsOfKubernetes) {
  struct Row {
    std::string path;
    int status;
    std::string message;
  };

  const Row rows[] = {
      {"no/log", 404, R"(pods "no" not found)"},
      {"two/log", 400, "a container name must be specified for pod two, choose one of: [a b]"},
      {"two/log?container=c", 400, "container c is not valid for pod two"},
      {"web/log?tailLines=-1", 422,
       R"(PodLogOptions "web" is invalid: tailLines: Invalid value: -1: must be greater than or equal to 0)"},
      {"web/log?sinceSeconds=0", 422,
       R"(PodLogOptions "web" is invalid: sinceSeconds: Invalid value: 0: must be greater than 0)"},
      {"web/log?limitBytes=x", 400, R"(strconv.ParseInt: parsing "x": invalid syntax)"},
      {"new/exec?command=ls&stdout=1", 400, "pod new does not have a host assigned"},
      {"new/portforward", 400, "pod new does not have a host assigned"},
      {"web/exec?command=ls", 400, "you must specify at least 1 of stdin, stdout, stderr"},
      {"web/exec?command=ls&stdout=1", 400, "Upgrade request required"},
      {"web/portforward?ports=80,x", 400, R"(invalid port "80,x")"},
  };
  for (const Row& row : rows) {
    const TestAnswer answer = get(row.path);
    EXPECT_EQ(answer.status, row.status) << row.path;
    EXPECT_EQ(answer.at("message"), row.message);
  }
  pods.refusal = R"(container "a" in pod "web" is waiting to start: ContainerCreating)";
  EXPECT_EQ(get("web/log").at("message"), pods.refusal);
}

TEST_F(PodRequestsTest, WithoutANodeThatRunsPodsTheRequestIsJudgedAllTheSame) {
  pod_streams_ = nullptr;
  restart();
  EXPECT_EQ(get("new/exec?command=ls&stdout=1").at("message"),
            "pod new does not have a host assigned");
  const TestAnswer answer = get("web/log");
  EXPECT_EQ(answer.status, 503);
  EXPECT_EQ(answer.at("message"), "no node of this server runs pods");
}

const http::Headers kUpgrade{{"Connection", "Upgrade"},
                             {"Upgrade", "websocket"},
                             {"Sec-WebSocket-Version", "13"},
                             {"Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="},
                             {"Sec-WebSocket-Protocol", "v5.channel.k8s.io"}};

TEST_F(PodRequestsTest, AnswersAnExecWithAnUpgrade) {
  const http::Response answer =
      send("GET", std::string(kPods) + "/two/exec?container=b&command=sh&command=-c&stdin=1&tty=1",
           "", kUpgrade);
  EXPECT_EQ(answer.status, 101);
  EXPECT_NE(answer.upgrade, nullptr);
  EXPECT_EQ(answer.headers.get("Sec-WebSocket-Protocol"), "v5.channel.k8s.io");
  EXPECT_EQ(pods.last_exec.container, "b");
  EXPECT_EQ(pods.last_exec.command, (std::vector<std::string>{"sh", "-c"}));
  EXPECT_TRUE(pods.last_exec.tty && pods.last_exec.stdin_open);
}

TEST_F(PodRequestsTest, AnExecWantsTheRightToCreateAsWell) {
  const std::string role = R"({"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole",)"
                           R"("metadata":{"name":"r"},"rules":[{"apiGroups":[""],)"
                           R"("resources":["pods/exec"],"verbs":["get"]}]})";
  const std::string binding =
      R"({"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRoleBinding",)"
      R"("metadata":{"name":"r"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io",)"
      R"("kind":"ClusterRole","name":"r"},"subjects":[{"kind":"User","name":"bob",)"
      R"("apiGroup":"rbac.authorization.k8s.io"}]})";
  const std::string group = "/apis/rbac.authorization.k8s.io/v1/";
  EXPECT_EQ(ask("POST", group + "clusterroles", role).status, 201);
  EXPECT_EQ(ask("POST", group + "clusterrolebindings", binding).status, 201);
  http::Headers bob = kUpgrade;
  bob.set("Authorization", "Bearer " + std::string(kBobToken));
  const TestAnswer answer = get("web/exec?command=ls&stdout=1", bob);
  EXPECT_EQ(answer.status, 403);
  EXPECT_THAT(answer.at("message"), HasSubstr(R"(cannot create resource "pods/exec")"));
}

}  // namespace
}  // namespace dynamod::apiserver
