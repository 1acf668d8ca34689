// Workloads before and after a change of their slots.
#include "install/slot_change.h"

#include <string>
#include <string_view>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/document/json.h"
#include "base/document/yaml.h"
#include "install/inject.h"
#include "protocol/placement/slots.h"

namespace dynamod::install {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

json::object document_of(const std::string& yaml) {
  return decode_yaml_stream(yaml).value().front().as_object();
}

json::object with_agent(const json::object& workload) {
  return document_of(
      inject_agent(encode_json(workload), {.base_model = "m", .for_gateway = true}).value().yaml);
}

json::object injected_deployment(std::string_view container) {
  return with_agent(document_of(fmt::format(
      "{{kind: Deployment, metadata: {{name: a}}, spec: {{template: {{spec: {{containers: [{{name: "
      "main, {}}}]}}}}}}}}",
      container)));
}

// The changed workload as JSON, or the error.
std::string changed_text(const json::object& workload, placement::Slots slots,
                         std::string_view component = "") {
  const auto changed = with_slots(workload, component, slots);
  return changed ? encode_json(*changed) : changed.error().message;
}

TEST(SlotRollout, SaysWhatMayHoldUpTheRestart) {
  const struct {
    std::string_view kind;
    std::string_view spec;
    bool restarts;
    std::string_view note;
  } rows[] = {
      {"Deployment", "replicas: 3", true, "set spec.strategy.rollingUpdate.maxUnavailable to 1"},
      {"Deployment", "replicas: 4", true, ""},
      {"Deployment", "replicas: 4, strategy: {rollingUpdate: {maxUnavailable: 0}}", true,
       "Pending"},
      {"Deployment", "strategy: {rollingUpdate: {maxUnavailable: 1}}", true, ""},
      {"Deployment", "strategy: {type: Recreate}", true, ""},
      {"Deployment", "paused: true", false, "rollout resume"},
      {"StatefulSet", "replicas: 1", true, ""},
      {"StatefulSet", "updateStrategy: {type: OnDelete}", false, "delete each pod"},
      {"StatefulSet", "updateStrategy: {rollingUpdate: {partition: 1}}", false, "partition to 0"},
      {"LeaderWorkerSet", "leaderWorkerTemplate: {}", true, ""},
      {"DynamoComponentDeployment", "podTemplate: {}", true, "annotate the component"},
      {"DynamoGraphDeployment", "components: [{name: a}]", true, "annotate the component"},
      {"DynamoGraphDeployment",
       "components: [{name: a}], annotations: {nvidia.com/deployment-strategy: Recreate}", true,
       ""},
  };

  for (const auto& row : rows) {
    const SlotRollout rollout = slot_rollout(
        {}, document_of(fmt::format("{{kind: {}, spec: {{{}}}}}", row.kind, row.spec)));
    EXPECT_EQ(rollout.restarts, row.restarts) << row.spec;
    EXPECT_EQ(rollout.note.empty(), row.note.empty()) << row.spec;
    EXPECT_THAT(rollout.note, HasSubstr(row.note)) << row.spec;
  }
}

TEST(WithSlots, ChangesTheEngineAndItsAgentAsInjectionWould) {
  const struct {
    std::string_view container;
    std::string_view flags;
  } rows[] = {
      {"image: vllm/vllm-openai, args: [m]", R"("--max-loras","32","--max-cpu-loras","128")"},
      {"image: vllm/vllm-openai, args: [m, --max_loras=2, --max-cpu-loras, '4']",
       R"("--max-loras=32","--max-cpu-loras","128")"},
      {"command: [sh, -c, 'vllm serve m --max-loras 2 --max-cpu-loras 4 2>&1']",
       "--max-loras 32 --max-cpu-loras 128 2>&1"},
      {"command: [python3, -m, sglang.launch_server, --model-path, m]",
       R"("--max-loras-per-batch","33","--max-loaded-loras","128")"},
  };

  for (const auto& row : rows) {
    const json::object changed =
        with_slots(injected_deployment(row.container), "", {128, 32}).value();
    const std::string text = encode_json(changed);
    EXPECT_THAT(text, HasSubstr(row.flags));
    EXPECT_THAT(text, HasSubstr(R"({"name":"DYNAMOD_HOST_SLOTS","value":"128"})"));
    EXPECT_THAT(text, HasSubstr(R"({"name":"DYNAMOD_BATCH_SLOTS","value":"32"})"));
    EXPECT_EQ(with_agent(changed), changed) << row.container;
  }
}

TEST(WithSlots, RefusesWhatWouldStopTheEngineOrHaveNoEffect) {
  const json::object usual = injected_deployment("image: vllm/vllm-openai, args: [m]");
  EXPECT_THAT(changed_text(usual, {.batch = 33}), HasSubstr("give it at least 33"));
  EXPECT_THAT(changed_text(usual, {.batch = 32}), HasSubstr(R"("--max-loras","32")"));
  EXPECT_THAT(changed_text(usual, {.batch = 9}, "Worker"), HasSubstr("leave --component out"));
  EXPECT_THAT(
      changed_text(injected_deployment("image: vllm/vllm-openai, args: [m, --config=a]"), {64, 9}),
      HasSubstr("write --max-loras 9 --max-cpu-loras 64 there"));
  EXPECT_THAT(changed_text(injected_deployment("command: [python3, -m, sglang.launch_server, "
                                               "--model-path, m, --enable-lora-overlap-loading]"),
                           {64, 9}),
              HasSubstr("give it at most 20"));
  EXPECT_THAT(changed_text(document_of("{spec: {template: {}}}"), {64, 9}),
              HasSubstr("none of its containers"));
}

TEST(WithSlots, ChangesOneComponentOfAGraphAndTheSlotsThatItsAgentStates) {
  const json::object graph = document_of(R"(
spec:
  components:
  - {name: Frontend, podTemplate: {spec: {containers: [{name: main, image: other}]}}}
  - name: A
    podTemplate:
      spec:
        containers:
        - {name: main, command: [python3, -m, dynamo.vllm]}
        - {name: dynamod-agent, args: [agent, --batch-slots, "2", --host-slots=4]}
  - name: B
    podTemplate:
      spec:
        containers: [{name: main, image: vllm/vllm-openai, args: [m]}, {name: dynamod-agent}]
)");
  EXPECT_THAT(changed_text(graph, {64, 16}), HasSubstr("--component: Frontend, A, B"));
  const std::string first = changed_text(graph, {64, 16}, "A");
  EXPECT_THAT(first, HasSubstr(R"("--max-loras","16","--max-cpu-loras","64")"));
  EXPECT_THAT(first, HasSubstr(R"("agent","--batch-slots","16","--host-slots=64")"));
  EXPECT_THAT(first, HasSubstr(R"("args":["m"])"));
  const std::string second = changed_text(graph, {64, 16}, "B");
  EXPECT_THAT(second, HasSubstr(R"(["m","--max-loras","16","--max-cpu-loras","64"])"));
  EXPECT_THAT(second, Not(HasSubstr("DYNAMOD_")));
}

}  // namespace
}  // namespace dynamod::install
