#include "controllers/graph/injection/default_agent.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "controllers/graph/operator_fixture.h"

namespace dynamod::controllers::graph {
namespace {

class DefaultAgentTest : public GraphOperatorTest {
 protected:
  static constexpr const char* kSeedWorker =
      "image: nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest, args: [--model, a/b]";

  // Each member is a part of a YAML map.
  struct Worker {
    std::string main = kSeedWorker;
    std::string pod = {};
    std::string other_container = {};
    std::string annotations = {};
    std::string component = "modelRef: {name: a/b},";
  };

  DefaultAgentTest() {
    install_kinds();
    start(options_);
  }

  void store(const Worker& worker) {
    apply(fmt::format(R"(
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {{name: g, namespace: default, annotations: {{ {} }}}}
spec:
  backendFramework: vllm
  components:
  - {{name: w, type: worker, {} podTemplate: {{spec: {{ {} containers: [{{name: main, {}}}, {}]}}}}}}
)",
                      worker.annotations, worker.component, worker.pod, worker.main,
                      worker.other_container));
    run();
  }

  // Returns the flag --engine of the agent that the operator has added, or "".
  std::string agents_engine() {
    const json::object deployment = get(deployment_path("g-w"));
    const json::array& containers = array_at(deployment, "spec.template.spec.containers");
    EXPECT_FALSE(containers.empty()) << encode_json(get(graph_path("g")));
    for (const json::value& container : containers) {
      if (string_at(container, "image") == "dynamod:1") return string_at(container, "args[1]");
    }
    return "";
  }

  const GraphOperatorOptions options_{.agent_image = "dynamod:1", .agent_auth = {"a/operator"}};
};

TEST_F(DefaultAgentTest, GoesToTheWorkersThatItCanDrive) {
  const auto dynamo = [](std::string_view module, std::string_view tag,
                         std::string_view more = "") {
    return fmt::format(
        "image: nvcr.io/nvidia/ai-dynamo/x-runtime:{}, command: [python3, -m, dynamo.{}], {}", tag,
        module, more);
  };
  const std::vector<std::pair<Worker, std::string>> cases = {
      {{}, "--engine=dynamo"},
      {{dynamo("vllm", "1.5.0")}, "--engine=dynamo"},
      {{dynamo("sglang", "1.6.1")}, "--engine=dynamo"},
      {{"image: mine:3, command: [sh, -c, 'python3 -m dynamo.vllm --model a/b']"},
       "--engine=dynamo"},
      {{"image: mine:3, command: [vllm, serve, a/b]"}, "--engine=vllm"},
      {{"image: vllm/vllm-openai:v0.31.0, args: [--model, a/b]"}, "--engine=vllm"},
      {{"image: mine:3, command: [python3, -m, sglang.launch_server]"}, "--engine=sglang"},
      {{.other_container = "{name: logs, image: x, ports: [{containerPort: 9100}]}"},
       "--engine=dynamo"},
      {{.main = dynamo("vllm", "1.4.2"), .annotations = "dynamod.dev/agent: inject"},
       "--engine=dynamo"},
      {{.other_container = "{name: dynamod-agent, image: 'dynamod:1', env: [{name: A, value: b}]}"},
       "--engine=dynamo"},
      {{"image: 'vllm/vllm-openai@sha256:0a', args: [--model, a/b]"}, "--engine=vllm"},
      {{.annotations = R"(dynamod.dev/agent: "true")"}, "--engine=dynamo"},
      {{dynamo("vllm", "1.4.2")}, ""},
      {{"image: mine:3, command: [vllm, serve, a/b, --port=9090]"}, ""},
      {{"image: mine:3, command: [sh, -c, 'DYN_SYSTEM_PORT=9090 python3 -m dynamo.vllm']"}, ""},
      {{"image: mine:3, command: [sh, -c, 'python3 -m dynamo.vllm & python3 -m dynamo.vllm']"}, ""},
      {{.component = "modelRef: {name: a/b}, runtimeVersionOverride: 1.4.0,"}, ""},
      {{dynamo("trtllm", "1.6.1")}, ""},
      {{dynamo("mocker", "1.6.1")}, ""},
      {{dynamo("vllm", "1.6.1", "args: [--no-enable-lora]")}, ""},
      {{dynamo("vllm", "1.6.1", "env: [{name: DYN_LORA_ENABLED, value: 'false'}]")}, ""},
      {{"image: nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1, command: [./start.sh]"}, ""},
      {{"image: mine:3, args: [agent, --engine=mock]"}, ""},
      {{.pod = "hostNetwork: true,"}, ""},
      {{.other_container = "{name: own, image: x, ports: [{containerPort: 9091}]}"}, ""},
      {{.main = "image: mine:3, command: [vllm, serve, a/b]",
        .other_container = "{name: own, image: x, args: [agent, --engine=vllm]}"},
       ""},
      {{.annotations = R"(dynamod.dev/agent: "false")"}, ""},
      {{.component = ""}, ""}};
  for (const auto& [worker, engine] : cases) {
    store(worker);
    EXPECT_EQ(agents_engine(), engine) << worker.main << worker.pod << worker.other_container
                                       << worker.annotations << worker.component;
  }
}

TEST_F(DefaultAgentTest, NeedsAnOperatorWithTokensAndWaitsForAnEditAfterThat) {
  start({.agent_image = "dynamod:1"});
  store({});
  EXPECT_EQ(agents_engine(), "");
  const OperatorLife& upgraded = start(options_);
  run();
  EXPECT_EQ(upgraded.writes.count(), 0U);
  store({.pod = "terminationGracePeriodSeconds: 9,"});
  EXPECT_EQ(agents_engine(), "--engine=dynamo");
}

TEST_F(DefaultAgentTest, StaysThroughARestartOfTheOperatorAndIsNoPartOfTheComponent) {
  store({});
  EXPECT_THAT(events(), ::testing::Contains("AgentInjected g"));
  EXPECT_FALSE(encode_json(get(component_path("g-w"))).contains("dynamod.dev/agent"));
  const OperatorLife& again = start(options_);
  run();
  EXPECT_EQ(again.writes.count(), 0U);
  EXPECT_EQ(agents_engine(), "--engine=dynamo");
}

}  // namespace
}  // namespace dynamod::controllers::graph
