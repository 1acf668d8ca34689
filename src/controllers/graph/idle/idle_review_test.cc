#include "controllers/graph/idle/idle_review.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/document/json.h"
#include "base/document/yaml.h"
#include "controllers/graph/admission/admission_plan.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/render_graph.h"
#include "kinds/graph/graph_deployment.h"
#include "kube/decode.h"
#include "kube/validation.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

constexpr std::string_view kIdlingAnnotations =
    "dynamod.dev/gateway: 'true', dynamod.dev/idle-after: 15m";
constexpr std::string_view kHubEngine = "image: vllm/vllm-openai:v0.11.0, args: [Qwen/Qwen3-0.6B]";

json::value idling_manifest(std::string_view main, std::string_view volumes = "",
                            std::string_view annotations = kIdlingAnnotations) {
  return decode_yaml(fmt::format(R"(
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {{name: g, namespace: demo, annotations: {{{}}}}}
spec:
  components:
  - name: Worker
    type: worker
    modelRef: {{name: qwen}}
    podTemplate: {{spec: {{containers: [{{name: main, {}}}], volumes: [{}]}}}}
)",
                                 annotations, main, volumes))
      .value();
}

kinds::DynamoGraphDeployment idling_graph(const json::value& manifest) {
  std::vector<kube::Problem> problems;
  auto graph = kube::from_json<kinds::DynamoGraphDeployment>(manifest, problems);
  EXPECT_TRUE(problems.empty()) << kube::problems_text(problems);
  return graph;
}

std::string hub_engine_with(std::string_view fields) {
  return fmt::format("{}, {}", kHubEngine, fields);
}

TEST(IdleReview, KnowsWhichCachesOutliveTheirPods) {
  const std::string engine(kHubEngine);
  const std::string agent = "image: r.example/dynamod:1, args: [agent, --engine=mock, ";
  const std::string mounted = "], volumeMounts: [{name: data, mountPath: /data}]";
  const char* claim = "{name: dynamod-adapters, persistentVolumeClaim: {claimName: c}}";

  const struct {
    std::string main;
    const char* volumes;
    bool outlives;
  } rows[] = {
      {engine, "", false},
      {engine, "{name: dynamod-adapters}", false},
      {engine, "{name: dynamod-adapters, emptyDir: {sizeLimit: 1Gi}}", false},
      {engine, "{name: dynamod-adapters, ephemeral: {volumeClaimTemplate: {}}}", false},
      {engine, "{name: dynamod-adapters, hostPath: {path: /c}}", false},
      {engine, claim, true},
      {engine, "{name: other, hostPath: {path: /c}}", false},
      {hub_engine_with("volumeMounts: [{name: dynamod-adapters, mountPath: /c}]"), "", false},
      {hub_engine_with(
           "volumeMounts: [{name: dynamod-adapters, mountPath: /c, subPathExpr: $(P)}]"),
       claim, false},
      // Behind a gateway the agent holds the files, and Dynamo's own directory is not used.
      {"command: [python3, -m, dynamo.vllm], env: [{name: DYN_LORA_PATH, value: /data}" + mounted,
       "{name: data, hostPath: {path: /c}}", false},
      {agent + "--cache-dir=/data/a" + mounted, "{name: data, nfs: {server: s, path: /}}", true},
      {agent + "--cache-dir, /data" + mounted, "", true},
      {agent + "--cache-dir=/data" + mounted, "{name: data, emptyDir: {}}", false},
      {agent + "--cache-dir=/database" + mounted, claim, false},
      {agent + "--cache-dir]", "", false},
      {"image: dynamod, args: [agent, --engine=mock, --cache-dir=/home/u/.cache]", "", true},
      {"image: dynamod, args: [agent, --engine=mock, --cache-dir=cache]", "", false},
  };

  for (const auto& [main, volumes, outlives] : rows) {
    const auto graph = idling_graph(idling_manifest(main, volumes));
    EXPECT_EQ(cache_outlives_pods(graph, inherited_components(graph).front()), outlives)
        << main << " " << volumes;
  }
}

TEST(IdleReview, AHostPathOutlivesOnlyPodsThatStayOnTheirNode) {
  const auto outlives = [](std::string_view annotations, const json::object& fields) {
    auto graph = idling_graph(
        idling_manifest(kHubEngine, "{name: dynamod-adapters, hostPath: {path: /c}}", annotations));
    json::object& pod = graph.spec.components.front().pod_template.at("spec").as_object();
    for (const auto& [name, value] : fields) pod[name] = value;
    return cache_outlives_pods(graph, inherited_components(graph).front());
  };
  EXPECT_TRUE(outlives("dynamod.dev/gateway-args: '--extra-address=127.0.0.1:8000'", {}));
  EXPECT_TRUE(outlives("", {{"nodeName", "n"}}));
  EXPECT_TRUE(outlives("", {{"nodeSelector", json::object{{"kubernetes.io/hostname", "n"}}}}));
  EXPECT_FALSE(outlives("", {{"nodeSelector", json::object{{"gpu", "h100"}}}}));
}

TEST(IdleReview, SaysWhyTheAnnotationHasNoEffect) {
  const std::pair<std::string_view, std::string_view> rows[] = {
      {kIdlingAnnotations, ""},
      {"", ""},
      {"dynamod.dev/idle-after: 15m", "add the annotation dynamod.dev/gateway"},
      {"dynamod.dev/gateway: 'false', dynamod.dev/idle-after: 15m", "add the annotation"},
      {"dynamod.dev/gateway: 'true', dynamod.dev/idle-after: '15'", "such as 15m"},
      {"dynamod.dev/gateway: 'true', dynamod.dev/idle-after: 1s", "from 5s"},
      {"dynamod.dev/gateway: 'true', dynamod.dev/idle-after: ''", "such as 15m"},
  };
  for (const auto& [annotations, text] : rows) {
    const auto warning =
        idle_setting_warning(idling_graph(idling_manifest(kHubEngine, "", annotations)));
    EXPECT_EQ(warning.has_value(), !text.empty()) << annotations;
    EXPECT_THAT(warning.value_or(""), HasSubstr(std::string(text)));
  }
}

TEST(IdleReview, WarnsIfEachStartDownloadsTheBaseWeights) {
  const std::string engine(kHubEngine);
  const std::string home = hub_engine_with(
      "env: [{name: HF_HOME, value: /hf}], volumeMounts: [{name: hf, mountPath: /hf}]");
  const std::string managed = fmt::format("{}, dynamod.dev/weights: qwen", kIdlingAnnotations);

  const struct {
    std::string main;
    const char* volumes;
    const char* text;
    std::string annotations = std::string(kIdlingAnnotations);
  } rows[] = {
      {engine, "", "HF_HOME"},
      {"command: [python3, -m, dynamo.vllm, --model, Qwen/Qwen3-0.6B]", "", "HF_HOME"},
      {home, "{name: hf, emptyDir: {}}", "HF_HOME"},
      {home, "{name: hf, hostPath: {path: /hf}}", ""},
      {home, "", ""},
      {hub_engine_with("volumeMounts: [{name: c, mountPath: /home/vllm/.cache}]"), "", ""},
      {hub_engine_with("env: [{name: HF_HUB_OFFLINE, value: '1'}]"), "", ""},
      {"image: vllm/vllm-openai:v0.11.0, args: [/models/qwen]", "", ""},
      {"image: dynamod, args: [agent, --engine=mock, --base-model=Qwen/Qwen3-0.6B]", "", ""},
      {engine, "", "dynamod-weights", managed},
      {engine, "{name: dynamod-weights, hostPath: {path: /w}}", "", managed},
      {engine, "", "", "dynamod.dev/gateway: 'true'"},
      {engine, "", "", "dynamod.dev/idle-after: 15m"},
      {engine, "", "",
       fmt::format("{}, dynamod.dev/gateway-args: '--extra-address=127.0.0.1:8000'",
                   kIdlingAnnotations)},
  };

  for (const auto& [main, volumes, text, annotations] : rows) {
    const auto graph = idling_graph(idling_manifest(main, volumes, annotations));
    const auto warning = idle_download_warning(graph, inherited_components(graph).front());
    EXPECT_EQ(warning.has_value(), *text != '\0') << main << " " << volumes << " " << annotations;
    EXPECT_THAT(warning.value_or(""), HasSubstr(text));
  }
}

TEST(IdleReview, WarningsReachAdmission) {
  const std::pair<std::string_view, std::string> rows[] = {
      {kIdlingAnnotations, "downloads its base weights again"},
      {"dynamod.dev/idle-after: 15m", "only a gateway can wake"}};
  for (const auto& [annotations, text] : rows) {
    kube::AdmissionRequest request;
    request.ns = "demo";
    request.object = idling_manifest(kHubEngine, "", annotations);
    EXPECT_THAT(plan_admission(request, {}).verdict.warnings, Contains(HasSubstr(text)));
  }
}

}  // namespace
}  // namespace dynamod::controllers::graph
