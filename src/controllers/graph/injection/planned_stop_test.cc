// How long each pod of a graph may take to stop, and what it waits for.
#include "controllers/graph/injection/planned_stop.h"

#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/render/render_fixture.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/stop_periods.h"
#include "kube/decode.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {
namespace {

struct StopCase {
  std::string graph = {};      // its annotations
  std::string container = {};  // further fields of the worker's
  std::string pod = {};
  std::string component = {};
  std::string annotations = {};  // of the worker's pods
  std::string frontend = "name: main, image: i";
};

// Lists the period, each container's hook and probe period, and what else a stop reads.
std::string stop_summary(const json::object& pod) {
  std::string text =
      std::to_string(integer_in(object_in(pod, "spec"), "terminationGracePeriodSeconds"));
  json::object spec = object_in(pod, "spec");
  for_each_container(spec, [&text](json::object& container) {
    const std::string_view hook = text_at(container, "lifecycle.preStop.httpGet.path");
    if (!hook.empty()) text += fmt::format(" {}", hook);
    const json::object& probe = object_in(container, "livenessProbe");
    if (const auto seconds = integer_in(probe, "terminationGracePeriodSeconds"))
      text += fmt::format(" probe={}", seconds);
    if (const auto delay =
            literal_env(array_in(container, "env"), engines::kDynamoAbortDelayVariable))
      text += " abort=" + *delay;
  });
  const std::string_view shutdown =
      text_in(object_at(pod, "metadata.annotations"), kinds::kShutdownSecondsAnnotation);
  return shutdown.empty() ? text : fmt::format("{} down={}", text, shutdown);
}

std::string stop_of(const StopCase& one, std::string_view workload = "g-worker") {
  const std::string yaml = fmt::format(
      "{{apiVersion: nvidia.com/v1beta1, kind: DynamoGraphDeployment, metadata: {{name: g, "
      "namespace: demo, annotations: {{{}}}}}, spec: {{components: [{{name: Frontend, type: "
      "frontend, podTemplate: {{spec: {{containers: [{{{}}}]}}}}}}, {{name: Worker, type: worker, "
      "modelRef: {{name: m}}, podTemplate: {{metadata: {{annotations: {{{}}}}}, "
      "spec: {{containers: [{{name: main, {}}}], {}}}}}, "
      "{}}}]}}}}",
      one.graph, one.frontend, one.annotations, one.container, one.pod, one.component);
  const auto graph = kube::from_json<kinds::DynamoGraphDeployment>(decode_yaml(yaml).value());
  std::string text;
  for (const Wanted& object : all_objects(graph.value())) {
    if (!object.key().name.starts_with(workload)) continue;
    for (const std::string_view path : pod_template_paths(object.type))
      text += (text.empty() ? "" : "; ") + stop_summary(object_at(object.object, path));
  }
  return text;
}

const std::string kBehindGateway = "dynamod.dev/gateway: 'true'";
const std::string kPlainContainer = "image: i, command: [vllm, serve, m]";
const std::string kDynamoContainer = "image: i, command: [python3, -m, dynamo.vllm]";
const std::string kShortStop = "120 /v1/drain /v1/drain";
const std::string kLongStop =
    "1800 /v1/drain?serve=120 probe=120 /v1/drain?serve=120 probe=120 down=120";

TEST(PlannedStop, AWorkerBehindAGatewayWaitsForItsAnswers) {
  EXPECT_EQ(stop_of({kBehindGateway, kPlainContainer}), kLongStop);
  EXPECT_EQ(stop_of({kBehindGateway, kDynamoContainer}),
            "1800 /v1/drain?serve=120&engine=true probe=120 /v1/drain?serve=120&engine=true "
            "probe=120 down=120");
}

TEST(PlannedStop, TheUsersPeriodHookAndProbeWin) {
  EXPECT_EQ(stop_of({kBehindGateway, kPlainContainer, "terminationGracePeriodSeconds: 1800"}),
            "1800 /v1/drain /v1/drain");
  EXPECT_EQ(stop_of({kBehindGateway, kDynamoContainer, "terminationGracePeriodSeconds: 600"}),
            "600 /v1/drain?engine=true /v1/drain?engine=true");
  const std::string hook = ", lifecycle: {preStop: {httpGet: {port: 9090, path: '/v1/drain?a=b'}}}";
  EXPECT_EQ(stop_of({kBehindGateway, kPlainContainer + hook}), "120 /v1/drain?a=b /v1/drain");
  const std::string probe = ", livenessProbe: {terminationGracePeriodSeconds: 3}";
  EXPECT_EQ(stop_of({kBehindGateway, kPlainContainer + probe}),
            "1800 /v1/drain?serve=120 probe=3 /v1/drain?serve=120 probe=120 down=120");
}

TEST(PlannedStop, AChosenGapStaysShort) {
  const auto with = [](std::string_view key, std::string_view value, int replicas) {
    return stop_of({.graph = kBehindGateway,
                    .container = kPlainContainer,
                    .component = fmt::format("replicas: {}", replicas),
                    .annotations = fmt::format("{}: '{}'", key, value)});
  };
  EXPECT_EQ(with(kStrategy, "Recreate", 4), kShortStop);
  EXPECT_EQ(with(kMaxSurge, "0", 1), kShortStop);
  EXPECT_EQ(with(kMaxUnavailable, "1", 1), kShortStop);
  EXPECT_EQ(with(kMaxUnavailable, "100%", 4), kShortStop);
  EXPECT_EQ(with(kMaxSurge, "0", 2), kLongStop);
  EXPECT_EQ(with(kMaxUnavailable, "1", 2), kLongStop);
  EXPECT_EQ(with(kMaxUnavailable, "50%", 1), kLongStop);
  EXPECT_EQ(with(kStrategy, "RollingUpdate", 0), kLongStop);
}

TEST(PlannedStop, AGroupWaitsOnlyIfAnotherServesMeanwhile) {
  const std::string group = "multinode: {nodeCount: 2}";
  const std::string engine = "image: i, command: [vllm, serve, m, --pipeline-parallel-size=2]";
  EXPECT_EQ(stop_of({kBehindGateway, engine, "", group}), kShortStop + "; " + kShortStop);
  EXPECT_EQ(stop_of({kBehindGateway, engine, "", group + ", replicas: 2"}),
            "1800 /v1/drain?serve=120 probe=120 /v1/drain?serve=120 down=120; "
            "1800 /v1/drain?serve=120 /v1/drain?serve=120 down=120");
}

TEST(PlannedStop, ADynamoWorkerThatCannotTellUsesMostOfItsPeriod) {
  EXPECT_EQ(stop_of({"", kDynamoContainer}), "60 abort=45 down=5");
  EXPECT_EQ(stop_of({"dynamod.dev/drain-seconds: '20'", kDynamoContainer}), "80 abort=45 down=5");
  EXPECT_EQ(stop_of({"", kDynamoContainer, "terminationGracePeriodSeconds: 300"}),
            "300 abort=285 down=5");
  EXPECT_EQ(stop_of({"", "image: i, command: [./start]"}), "60 abort=45");
  const std::string etcd = ", nvidia.com/dynamo-discovery-backend: etcd";
  EXPECT_EQ(stop_of({kBehindGateway + etcd, kDynamoContainer}),
            "120 /v1/drain abort=45 /v1/drain down=5");
}

TEST(PlannedStop, OtherWorkersStayAsTheyAre) {
  const std::string own =
      fmt::format(", env: [{{name: {}, value: '9'}}]", engines::kDynamoAbortDelayVariable);
  EXPECT_EQ(stop_of({"", kDynamoContainer + own}), "60 abort=9");
  EXPECT_EQ(stop_of({"", kDynamoContainer, "terminationGracePeriodSeconds: 10"}), "10");
  EXPECT_EQ(stop_of({"", kDynamoContainer + ", lifecycle: {preStop: {exec: {command: [x]}}}"}),
            "60");
  EXPECT_EQ(stop_of({"",
                     "image: 'nvcr.io/nvidia/ai-dynamo/vllm-runtime:0.9.1', command: [python3, "
                     "-m, dynamo.vllm]"}),
            "60");
  EXPECT_EQ(stop_of({"", kPlainContainer}), "60");
  EXPECT_EQ(stop_of({"dynamod.dev/agent: inject", kPlainContainer}), "60");
}

TEST(PlannedStop, DynamosFrontendWaitsButAnotherProgramDoesNot) {
  EXPECT_EQ(stop_of({.container = kDynamoContainer}, "g-frontend"), "1800 probe=60 down=60");
  EXPECT_EQ(stop_of({.container = kDynamoContainer, .frontend = "name: main, command: [mine]"},
                    "g-frontend"),
            "60");
}

TEST(PlannedStop, TheGatewayWaitsUnlessItsLimitIsWritten) {
  EXPECT_EQ(stop_of({kBehindGateway, kPlainContainer}, "g-gateway"), "1815 probe=75 down=75");
  const std::string limit = ", dynamod.dev/gateway-args: --drain-limit=60s";
  EXPECT_EQ(stop_of({kBehindGateway + limit, kPlainContainer}, "g-gateway"), "75");
}

}  // namespace
}  // namespace dynamod::controllers::graph
