// The variables and warnings that a graph's Dynamo gets, by version and router mode.
#include "controllers/graph/render/dynamo_settings.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/apply/pod_upkeep.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/render/render_component.h"
#include "controllers/graph/render/render_graph.h"
#include "controllers/graph/status/outdated_pods.h"
#include "kinds/graph/graph_validation.h"
#include "kube/decode.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::HasSubstr;

struct DynamoGraph {
  std::string frontend = {};   // further fields of its container
  std::string worker = {};     // likewise
  std::string component = {};  // further fields of the worker
  std::string pod = {};        // further fields of the worker's pod
  std::string tag = "1.6.1";
  GraphContext context = {};

  [[nodiscard]] kinds::DynamoGraphDeployment object() const {
    const std::string text = fmt::format(R"(
metadata: {{name: chat, namespace: prod}}
spec:
  backendFramework: vllm
  components:
  - {{name: F, type: frontend, podTemplate: {{spec: {{containers: [{{{0} name: main, image: 'vllm-runtime:{4}'}}]}}}}}}
  - {{{2} name: W, type: worker, modelRef: {{name: m}}, podTemplate: {{spec: {{{3} containers: [{{{1} name: main, image: 'vllm-runtime:{4}'}}]}}}}}}
)",
                                         frontend, worker, component, pod, tag);
    std::vector<kube::Problem> problems;
    return kube::from_json<kinds::DynamoGraphDeployment>(decode_yaml(text).value(), problems);
  }

  // 0 is the frontend, and 1 the worker.
  [[nodiscard]] Wanted deployment(std::size_t index) const {
    std::vector<kube::Problem> problems;
    const auto made = kube::from_json<kinds::DynamoComponentDeployment>(
        render_graph(object(), context).components.at(index).object.object, problems);
    return render_component(made, {}).value().front();
  }

  [[nodiscard]] std::string variable(std::size_t index, std::string_view name) const {
    const Wanted made = deployment(index);
    const json::value& main = array_at(made.object, "spec.template.spec.containers").front();
    return literal_env(array_in(fields_of(main), "env"), name).value_or("absent");
  }

  [[nodiscard]] std::string warnings(std::size_t index) const {
    const RenderedGraph rendered = render_graph(object(), context);
    std::string text;
    for (const Addition& one : rendered.components.at(index).additions)
      text += one.is_warning ? one.reason + ": " + one.message : "";
    return text;
  }
};

TEST(DynamoSettings, TheHealthCheckIsOnFromVersion15UnlessTheUserSaysOtherwise) {
  const std::pair<DynamoGraph, std::string> cases[] = {
      {{}, "true"},
      {{.tag = "1.5.0"}, "true"},
      {{.tag = "1.4.2"}, "false"},
      {{.tag = "latest"}, "false"},
      {{.component = "runtimeVersionOverride: 1.6.0,", .tag = "mine"}, "true"},
      {{.component = "runtimeVersionOverride: 1.2.0,"}, "false"},
      {{.worker = "env: [{name: DYN_HEALTH_CHECK_ENABLED, value: 'false'}],"}, "false"}};
  for (const auto& [graph, expected] : cases)
    EXPECT_EQ(graph.variable(1, "DYN_HEALTH_CHECK_ENABLED"), expected)
        << graph.tag << graph.component;
}

TEST(DynamoSettings, AFrontendGetsAPrefixOnlyIfItsWorkersMayHaveOtherNamespaces) {
  const std::pair<DynamoGraph, std::string> cases[] = {
      {{}, "absent absent"},
      {{.context = {.past = {{"W", {.object = "chat-w"}}}}}, "absent absent"},
      {{.context = {.past = {{"W", {.object = "chat-w-0a1b2c3d"}}}}}, "prod-chat true"},
      {{.context = {.past = {{"W", {.object = "chat-w", .adopt = true}}}}}, "prod-chat true"},
      {{.worker = "env: [{name: DYN_NAMESPACE_WORKER_SUFFIX, value: blue}],"}, "prod-chat absent"},
      {{.frontend = "env: [{name: DYN_NAMESPACE_PREFIX, value: prod}],"}, "prod absent"}};
  for (const auto& [graph, expected] : cases) {
    EXPECT_EQ(graph.variable(0, "DYN_NAMESPACE_PREFIX") + " " +
                  graph.variable(0, "DYN_NAMESPACE_PREFIX_STRICT"),
              expected);
  }
}

TEST(DynamoSettings, AFrontendIsReplacedWhenItsWorkersMoveToAnotherNamespace) {
  const PodSource source{.source = "same"};
  Wanted running = DynamoGraph().deployment(0);
  (void)keep_pods(running, nullptr, source);
  std::vector<kube::Problem> problems;
  const auto live = kube::from_json<Child>(running.object, problems);
  Wanted next =
      DynamoGraph{.worker = "env: [{name: DYN_NAMESPACE_WORKER_SUFFIX, value: b}],"}.deployment(0);
  EXPECT_EQ(keep_pods(next, &live, source), PodUpkeep::kRendered);
}

TEST(DynamoSettings, AFrontendThatTheLoraVariableWouldStopDoesNotGetIt) {
  const DynamoGraph good{.frontend = "args: [--router-mode, kv],"};
  EXPECT_EQ(good.variable(0, "DYN_LORA_ENABLED"), "true");
  EXPECT_EQ(good.warnings(0), "");
  DynamoGraph graph{.frontend = "args: [--router-mode, least-loaded],"};
  EXPECT_EQ(graph.variable(0, "DYN_LORA_ENABLED"), "absent");
  EXPECT_THAT(graph.warnings(0), HasSubstr("F has router mode least-loaded, so it cannot send"));
  graph.frontend += "env: [{name: DYN_LORA_ENABLED, value: 'true'}],";
  EXPECT_EQ(graph.variable(0, "DYN_LORA_ENABLED"), "true");
  EXPECT_THAT(graph.warnings(0), HasSubstr("it serves no model while DYN_LORA_ENABLED is true"));
  graph.frontend = "env: [{name: DYN_ROUTER_MODE, valueFrom: {configMapKeyRef: {key: m}}}],";
  EXPECT_EQ(graph.variable(0, "DYN_LORA_ENABLED"), "true");
  EXPECT_THAT(graph.warnings(0), HasSubstr("cannot be read"));
}

TEST(DynamoSettings, ANewerVersionGetsAWarningAndTheNewestSettings) {
  const DynamoGraph graph{.tag = "9.0.0"};
  EXPECT_THAT(graph.warnings(1), HasSubstr("UnknownDynamoVersion: W runs Dynamo 9.0"));
  EXPECT_EQ(graph.variable(1, "DYN_HEALTH_CHECK_ENABLED"), "true");
}

TEST(DynamoSettings, TheSidecarLayoutIsRefusedUnlessItsUserHasSetItUp) {
  const auto verdict = [](const std::string& fields) {
    const DynamoGraph graph{.pod = "initContainers: [{name: runtime, " + fields + "}],"};
    const kube::Verdict found = kinds::validate_graph(graph.object());
    return fmt::format("{} {}", found.problems.size(), found.warnings.size());
  };
  EXPECT_EQ(verdict("image: dynamo-sidecar, restartPolicy: Always"), "1 0");
  EXPECT_EQ(verdict("image: own, restartPolicy: Always"), "0 1");
  EXPECT_EQ(verdict("image: dynamo-sidecar"), "0 0");
  EXPECT_EQ(verdict("image: dynamo-sidecar, restartPolicy: Always, env: [{name: DYN_NAMESPACE}]"),
            "0 0");
}

TEST(OutdatedText, NamesWhatARestartWouldFix) {
  const DynamoGraph now{.frontend = "args: [--router-mode, direct],"};
  const DynamoGraph before{.frontend = "env: [{name: DYN_NAMESPACE_PREFIX, value: prod-chat}],",
                           .tag = "1.4.0"};
  EXPECT_THAT(
      outdated_text(before.deployment(0), now.deployment(0)),
      ::testing::AllOf(HasSubstr("answers 404"), HasSubstr("workers of a graph whose name")));
  EXPECT_THAT(outdated_text(before.deployment(1), now.deployment(1)),
              HasSubstr("A restart (spec.restart.id) would turn on Dynamo's health check"));
  EXPECT_THAT(outdated_text(now.deployment(1), now.deployment(1)),
              ::testing::Not(HasSubstr("A restart (")));
}

}  // namespace
}  // namespace dynamod::controllers::graph
