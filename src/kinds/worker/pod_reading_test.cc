// Pods as people write them, and what is read from them.
#include "kinds/worker/pod_reading.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/document/yaml.h"
#include "kinds/worker/container_reading.h"
#include "kube/decode.h"

namespace dynamod::kinds {
namespace {

using engines::EngineKind;

kube::PodSpec spec_of(const std::string& fields) {
  std::vector<kube::Problem> problems;
  auto spec = kube::from_json<kube::PodSpec>(decode_yaml("{" + fields + "}").value(), problems);
  EXPECT_TRUE(problems.empty()) << fields;
  return spec;
}

json::object container_of(const std::string& fields) {
  return decode_yaml("{" + fields + "}").value().as_object();
}

TEST(IsAgent, GivesOneVerdictOnATemplateAndOnItsPod) {
  const std::string variable = "env: [{name: DYNAMOD_ENGINE, value: vllm}]";
  const std::pair<std::string, bool> rows[] = {
      {"args: [agent, --engine=vllm]", true},
      {"args: [agent, --engine, vllm]", true},
      {"command: [/start], args: [agent, --engine, vllm]", true},
      {"image: mirror, args: [agent], " + variable, true},
      {"args: [agent], env: [{name: DYNAMOD_ENGINE, valueFrom: {configMapKeyRef: {}}}]", true},
      {"image: 'ghcr.io/acme/dynamod:1', args: [agent]", true},
      {"command: [/usr/bin/dynamod], args: [agent]", true},
      {"command: [tini, --, dynamod, agent]", true},
      {"command: [sh, -c, 'cd /; DYNAMOD_ENGINE=vllm exec dynamod agent']", true},
      {"command: [vault], args: [agent]", false},
      {"image: dynamod, args: [gateway], " + variable, false},
      {"command: [vllm, serve, m, --served-model-name, agent], " + variable, false},
      {"command: [sh, -c, 'echo waiting for the dynamod agent; sleep 1']", false},
      {R"(command: [sh, -c, 'until pgrep -f "dynamod agent"; do sleep 1; done'])", false},
      {"command: [sh, -c, 'vllm serve m # beside the dynamod agent']", false},
      {"image: dynamod", false}};
  for (const auto& [fields, expected] : rows) {
    EXPECT_EQ(is_agent_container(container_of(fields)), expected) << fields;
    EXPECT_EQ(is_agent(spec_of("containers: [{name: a, " + fields + "}]").containers.at(0)),
              expected)
        << fields;
  }
}

TEST(ReadPod, FindsTheRankLimit) {
  const std::pair<std::string, int> rows[] = {
      {"{name: a, command: [vllm, serve, m]}", 16},
      {"{name: a, command: [vllm, serve, m, --max-lora-rank, '64']}", 64},
      {"{name: a, command: [sh, -c, 'python3 -m dynamo.vllm --max-lora-rank $RANK']}", 0},
      {"{name: a, command: [vllm, serve, m, --config, c.yaml]}", 0},
      {"{name: a, command: [python3, -m, sglang.launch_server, --enable-lora]}", 0},
      {"{name: a, command: [/start]}, {name: b, args: [agent, --engine=vllm, --max-lora-rank=8]}",
       8}};
  for (const auto& [containers, expected] : rows) {
    const kube::PodSpec spec = spec_of("containers: [" + containers + "]");
    EXPECT_EQ(read_pod(spec).rank_limit(), expected) << containers;
  }
}

TEST(IsAgent, TrustsTheBareArgumentOnlyInARunningPod) {
  const std::string fields = "image: dynamod/other, args: [agent]";
  EXPECT_FALSE(is_agent_container(container_of(fields)));
  EXPECT_TRUE(is_agent(spec_of("containers: [{name: a, " + fields + "}]").containers.at(0)));
}

TEST(ReadPod, FindsTheEngineThatTheAgentDrives) {
  const std::string variable = "env: [{name: DYNAMOD_ENGINE, value: sglang}]";
  const std::pair<std::string, std::optional<EngineKind>> rows[] = {
      {"args: [agent, --engine=vllm]", EngineKind::kVllm},
      {"args: [agent, --engine, sglang]", EngineKind::kSglang},
      {"command: [dynamod, agent, --engine=dynamo]", EngineKind::kDynamo},
      {"command: [sh, -c, 'exec dynamod agent --engine vllm']", EngineKind::kVllm},
      {"command: [/start.sh], args: [--engine=vllm]", EngineKind::kVllm},
      {"args: [agent], " + variable, EngineKind::kSglang},
      {"args: [agent, --engine=vllm], " + variable, EngineKind::kVllm},
      {"args: [agent, '--engine=$(E)'], env: [{name: E, value: mock}]", EngineKind::kMock},
      {"args: [agent, '--engine=$(E)'], " + variable, std::nullopt},
      {"args: [agent, --engine-port=8000], env: [{name: DYNAMOD_ENGINE}]", std::nullopt},
      {"args: [agent, --engine=other]", std::nullopt}};
  for (const auto& [fields, engine] : rows) {
    for (const std::string place :
         {"containers: [{name: main}, ", "containers: [{name: main}], initContainers: ["}) {
      const kube::PodSpec spec = spec_of(std::string(place).append("{name: a, ") + fields + "}]");
      const PodReading reading = read_pod(spec);
      ASSERT_TRUE(reading.agent) << fields;
      EXPECT_EQ(reading.agent->container->name, "a") << fields;
      EXPECT_EQ(reading.agent->engine, engine) << fields;
    }
  }
}

TEST(ReadPod, PrefersTheAgentToSidecarsThatResembleIt) {
  const kube::PodSpec spec = spec_of(
      "containers: [{name: vault, args: [agent]}, {name: router, args: [--engine=vllm]}, "
      "{name: a, args: [agent, --engine=sglang]}]");
  EXPECT_EQ(read_pod(spec).agent.value().engine, EngineKind::kSglang);
}

TEST(ReadPod, FindsTheEngineAndItsSlots) {
  struct Row {
    std::string containers;
    EngineKind kind;
    std::uint32_t host_slots;
    bool has_one_batch_slot;
  };

  const Row rows[] = {
      {"{name: e, command: [vllm, serve, m, --enable-lora]}", EngineKind::kVllm, 0, true},
      {"{name: e, command: [python3, -m, dynamo.sglang]}", EngineKind::kSglang, 0, false},
      {"{name: e, args: [--max-loaded-loras=5]}", EngineKind::kSglang, 5, false},
      {"{name: e, args: [m, --enable-lora, --max-cpu-loras=6]}", EngineKind::kVllm, 6, false},
      {"{name: a, args: [agent, --engine=vllm]}, {name: e, args: [m, --enable-lora]}",
       EngineKind::kVllm, 0, true},
      {"{name: a, args: [agent, --engine=sglang]}, {name: e, args: [--enable-lora]}",
       EngineKind::kSglang, 0, false},
      {"{name: tool, command: [python3, -m, vllm.collect_env]}, "
       "{name: e, command: [vllm, serve, m, --enable-lora]}",
       EngineKind::kVllm, 0, true}};
  for (const Row& row : rows) {
    SCOPED_TRACE(row.containers);
    const kube::PodSpec spec = spec_of("containers: [" + row.containers + "]");
    const PodReading reading = read_pod(spec);
    ASSERT_TRUE(reading.engine);
    EXPECT_EQ(reading.engine->container->name, "e");
    EXPECT_EQ(reading.engine->line.engine, row.kind);
    EXPECT_EQ(reading.stated_host_slots(), row.host_slots);
    EXPECT_EQ(reading.has_one_batch_slot(), row.has_one_batch_slot);
  }
}

TEST(ReadPod, FindsNothingInAnotherPod) {
  const kube::PodSpec spec = spec_of("containers: [{name: main, image: nginx, args: [-g, x]}]");
  const PodReading reading = read_pod(spec);
  EXPECT_FALSE(reading.agent);
  EXPECT_FALSE(reading.engine);
  EXPECT_EQ(reading.dynamo.backend, "");
}

TEST(ReadPod, TakesDynamosVersionFromTheWorkersContainer) {
  const kube::PodSpec spec = spec_of(
      "containers: [{name: sidecar, image: 'dynamo-frontend:1.2.0'}, "
      "{name: main, image: 'vllm-runtime:1.5.0', command: [python3, -m, dynamo.vllm], env: ["
      "{name: DYN_NAMESPACE, value: prod}, {name: DYN_COMPONENT, value: worker}, "
      "{name: DYN_NAMESPACE_WORKER_SUFFIX, value: d0d01234}]}]");
  const PodReading::Dynamo dynamo = read_pod(spec).dynamo;
  EXPECT_EQ(dynamo.backend, "vllm");
  EXPECT_EQ(dynamo.version, engines::parse_engine_version("1.5.0"));
  EXPECT_EQ(dynamo.name_space, "prod");
  EXPECT_EQ(dynamo.suffix, "d0d01234");
}

TEST(EngineOf, AsksTheCommandThenTheImageThenTheFramework) {
  const std::pair<std::string, std::optional<EngineKind>> rows[] = {
      {"image: sglang, command: [vllm, serve, m]", EngineKind::kVllm},
      {"image: sglang, command: [python3, -m, dynamo.vllm]", EngineKind::kVllm},
      {"image: 'sglang/vllm-openai:v1'", EngineKind::kVllm},
      {"image: ours", EngineKind::kSglang},
      {"image: vllm-runtime, command: [python3, -m, dynamo.frontend]", std::nullopt},
      {"image: vllm, args: [agent, --engine=vllm]", std::nullopt}};
  for (const auto& [fields, engine] : rows)
    EXPECT_EQ(engine_of(container_of(fields), "sglang"), engine) << fields;
}

TEST(StartedBackend, NeedsTheModuleAfterDashM) {
  const std::pair<std::string, std::string_view> rows[] = {
      {"command: [python3, -m, dynamo.trtllm]", "trtllm"},
      {"args: ['cd /; python3 -m dynamo.vllm.omni --model m']", "vllm"},
      {"command: [python3, -m, dynamo.vllm2]", ""},
      {"command: [echo, dynamo.sglang]", ""}};
  for (const auto& [fields, backend] : rows)
    EXPECT_EQ(started_backend(container_of(fields)), backend) << fields;
}

}  // namespace
}  // namespace dynamod::kinds
