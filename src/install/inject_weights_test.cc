// `dynamod inject` for workloads that start from a base DynamoModel.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/render/env.h"
#include "install/inject.h"
#include "testing/golden.h"

namespace dynamod::install {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::string_view kWeightsEngine = "{name: llm, command: [vllm, serve, org/m]}";

std::string weights_workload(std::string_view containers = kWeightsEngine,
                             std::string_view spec = "", std::string_view kind = "Deployment") {
  return fmt::format(
      "kind: {}\nmetadata: {{name: llm}}\nspec: {{{} template: {{spec: {{containers: [{}]}}}}}}",
      kind, spec, containers);
}

std::string weights_group(std::string_view follower) {
  return fmt::format(
      "kind: LeaderWorkerSet\nmetadata: {{name: llm}}\nspec: {{leaderWorkerTemplate: {{size: 2, "
      "leaderTemplate: {{spec: {{containers: [{{name: llm, command: [vllm, serve, org/m, --nnodes, "
      "'2']}}]}}}}, workerTemplate: {{spec: {{containers: [{{name: llm, command: [{}]}}]}}}}}}}}",
      follower);
}

Injected with_weights(std::string_view yaml, std::optional<std::string> names = "m",
                      std::optional<std::string> size = {}) {
  auto injected = inject_agent(
      yaml, {.image = "dynamod:1", .weights = std::move(names), .weights_size = std::move(size)});
  EXPECT_TRUE(injected) << injected.error().message;
  return injected.value_or(Injected{});
}

std::string weights_variable(const std::string& yaml, std::string_view name,
                             std::string_view pod = "spec.template") {
  const json::value workload = decode_yaml(yaml).value();
  const json::array& first = array_at(object_at(workload.as_object(), pod), "spec.initContainers");
  if (first.empty()) return "no sidecar";
  return controllers::graph::literal_env(array_in(first.back().as_object(), "env"), name)
      .value_or("-");
}

std::string annotated(const std::string& yaml, std::string_view part, std::string_view value) {
  json::value workload = decode_yaml(yaml).value();
  json::object* object = &workload.as_object();
  if (part == "template") object = &make_object(make_object(*object, "spec"), "template");
  make_object(make_object(*object, "metadata"), "annotations")["dynamod.dev/weights"] = value;
  return encode_yaml(workload);
}

TEST(InjectWeights, IsRenderedAsCommitted) {
  EXPECT_EQ(testing::differs_from_committed("testdata/weights.injected.yaml",
                                            with_weights(weights_workload(), "m", "20Gi").yaml),
            "");
}

TEST(InjectWeights, ASecondRunChangesNothing) {
  const std::string limited =
      "{name: llm, command: [vllm, serve, org/m], resources: {limits: {ephemeral-storage: 8Gi}}}";
  for (const std::string& workload :
       {weights_workload(), weights_workload(limited),
        weights_workload("{name: dynamod-agent, resources: {limits: {cpu: 1}}}, " + limited),
        weights_workload("{name: llm, command: [python3, -m, dynamo.vllm, --model, org/m]}"),
        weights_workload(kWeightsEngine, "serviceName: s,", "StatefulSet"),
        with_weights(weights_workload(), std::nullopt).yaml,
        weights_group("vllm, serve, org/m, --nnodes, '2', --headless"),
        weights_group("ray, start, --block")}) {
    for (const char* size : {"", "20Gi"}) {
      const std::string once = with_weights(workload, "m", size).yaml;
      EXPECT_THAT(once, HasSubstr("/weights/ready"));
      const Injected again = with_weights(once, std::nullopt);
      EXPECT_EQ(again.yaml, once);
      EXPECT_THAT(again.notes, Contains(HasSubstr("already has the agent")));
    }
  }
}

TEST(InjectWeights, TheAnnotationThatWasEditedCounts) {
  const auto names = [](const std::string& yaml, std::optional<std::string> flag = {}) {
    return weights_variable(with_weights(yaml, std::move(flag)).yaml, "DYNAMOD_WEIGHTS");
  };
  const std::string outer = annotated(weights_workload(), "workload", "a");
  EXPECT_EQ(names(outer), "a");
  EXPECT_EQ(names(annotated(outer, "template", "b")), "b");
  EXPECT_EQ(names(annotated(outer, "template", "false")), "no sidecar");
  const std::string injected = with_weights(outer, std::nullopt).yaml;
  EXPECT_EQ(names(annotated(injected, "workload", "b")), "b");
  EXPECT_EQ(names(annotated(injected, "template", "b")), "b");
  EXPECT_EQ(names(with_weights(injected, "c").yaml), "c");
  const std::string resized =
      with_weights(with_weights(injected, "a", "2Gi").yaml, "a", "1Gi").yaml;
  EXPECT_EQ(weights_variable(resized, "DYNAMOD_WEIGHTS_SIZE"), "1073741824");
  EXPECT_THAT(resized, Not(HasSubstr("2Gi")));
}

TEST(InjectWeights, FalseRemovesThem) {
  const std::string injected = with_weights(weights_workload(), "m", "20Gi").yaml;
  for (const std::string& yaml :
       {with_weights(injected, "false").yaml,
        with_weights(annotated(injected, "template", "false"), std::nullopt).yaml}) {
    for (const char* text : {"weights", "WEIGHTS", "HF_HUB", "/hub", "20Gi"})
      EXPECT_THAT(yaml, Not(HasSubstr(text)));
    EXPECT_EQ(with_weights(yaml, std::nullopt).yaml, yaml);
  }
}

TEST(InjectWeights, FollowersGetThemWithTokens) {
  const std::string yaml = with_weights(weights_group("ray, start, --block")).yaml;
  constexpr std::string_view kFollower = "spec.leaderWorkerTemplate.workerTemplate";
  EXPECT_EQ(weights_variable(yaml, "DYNAMOD_WEIGHTS", kFollower), "m");
  EXPECT_EQ(weights_variable(yaml, "DYNAMOD_AGENT_AUTH", kFollower), "true");
  EXPECT_THAT(yaml, HasSubstr("maxUnavailable: 0"));
}

TEST(InjectWeights, WarnsOfRolloutsThatRemoveServingPods) {
  const std::pair<std::string, const char*> rows[] = {
      {weights_workload(kWeightsEngine, "strategy: {type: RollingUpdate},"), "set maxUnavailable"},
      {weights_workload(kWeightsEngine, "progressDeadlineSeconds: 600,"), "look failed"},
      {weights_workload(kWeightsEngine, "", "StatefulSet"), "a StatefulSet stops a pod"}};
  for (const auto& [workload, warning] : rows)
    EXPECT_THAT(with_weights(workload).warnings, ::testing::ElementsAre(HasSubstr(warning)));
  EXPECT_THAT(with_weights(weights_workload()).warnings, ::testing::IsEmpty());
}

TEST(InjectWeights, RefusesWhatAGraphRefuses) {
  const auto error = [](const std::string& yaml, const char* names) {
    const auto injected = inject_agent(yaml, {.base_model = "org/m", .weights = names});
    return injected ? "" : injected.error().message;
  };
  EXPECT_THAT(error(weights_workload(), "org/m"), HasSubstr("Deployment llm: the annotation"));
  EXPECT_THAT(error(weights_workload("{name: llm, command: [vllm, serve, /m]}"), "m"),
              HasSubstr("not a path or a URL"));
}

}  // namespace
}  // namespace dynamod::install
