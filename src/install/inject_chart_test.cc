// `dynamod inject` on files with several workloads, and on its own earlier output.
#include <map>
#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/json_order.h"
#include "base/document/yaml.h"
#include "controllers/graph/render/env.h"
#include "install/inject.h"
#include "install/injection_record.h"
#include "protocol/lora/base_model.h"

namespace dynamod::install {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string deployment(std::string_view name, std::string_view container,
                       std::string_view kind = "Deployment") {
  return fmt::format(
      "---\nkind: {}\nmetadata: {{name: {}}}\nspec: {{template: {{spec: {{containers: [{{name: "
      "main, {}}}]}}}}}}\n",
      kind, name, container);
}

std::string vllm(std::string_view name, std::string_view args) {
  return deployment(name, fmt::format("image: 'vllm/vllm-openai:v0.36.0', args: [{}]", args));
}

// "NAME=BASE ..." for the workloads with a base model, or the error.
std::string labels_after(const std::string& manifest, const InjectOptions& options = {}) {
  const auto injected = inject_agent(manifest, options);
  if (!injected) return injected.error().message;
  std::vector<std::string> labels;
  const auto documents = decode_yaml_stream(injected->yaml);
  for (const json::value& document : documents.value()) {
    const std::string_view base =
        text_in(object_at(document.as_object(), "spec.template.metadata.annotations"),
                lora::kBaseModelAnnotation);
    if (!base.empty())
      labels.push_back(fmt::format("{}={}", string_at(document, "metadata.name"), base));
  }
  return fmt::format("{}", fmt::join(labels, " "));
}

TEST(InjectChart, GivesEachEngineItsOwnBaseModel) {
  const std::string chart =
      vllm("a", "meta/llama") + vllm("b", "--model, mistralai/mistral, --served-model-name, m") +
      vllm("c", "/models, --served-model-name, qwen, q") + vllm("d", "/data/Llama/") +
      deployment("e", "command: [sh, -c, 'python3 -m sglang.launch_server --model-path g/gemma']") +
      vllm("f", "$(MODEL)");
  EXPECT_EQ(labels_after(chart),
            "a=meta/llama b=mistralai/mistral c=qwen d=/data/Llama/ e=g/gemma");
  EXPECT_EQ(labels_after(chart, {.base_model = "meta/llama"}), "a=meta/llama d=meta/llama");
  EXPECT_EQ(labels_after(chart, {.base_model = "m"}), "b=m");
  EXPECT_EQ(labels_after(chart, {.base_model = "q"}), "c=q");
  EXPECT_EQ(labels_after(chart, {.base_model = "x", .workloads = {"b", "f"}}), "b=x f=x");
  EXPECT_THAT(labels_after(chart, {.base_model = "x"}),
              HasSubstr("Deployment a (meta/llama), Deployment b (mistralai/mistral)"));
  EXPECT_THAT(labels_after(chart, {.workloads = {"g"}}), HasSubstr("--workload g: no workload"));
  EXPECT_THAT(inject_agent(chart, {.base_model = "g/gemma"}).value().skipped,
              ::testing::AllOf(Contains(HasSubstr("Deployment b: it serves mistralai/mistral")),
                               Contains(HasSubstr("add --workload f"))));
}

TEST(InjectChart, TakesAnotherNameForTheOnlyModel) {
  const std::string chart = vllm("a", "org/awq") + vllm("b", "org/awq");
  EXPECT_EQ(labels_after(chart, {.base_model = "org/base"}), "a=org/base b=org/base");
  EXPECT_THAT(inject_agent(chart, {.base_model = "org/base"}).value().warnings,
              Contains("Deployment a: it loads org/awq, and gets the adapters of org/base"));
}

TEST(InjectChart, LeavesOtherProgramsOfAnEnginesImageAlone) {
  for (const char* container :
       {"image: lmcache/vllm-openai, command: [/opt/venv/bin/lmcache_server, 0.0.0.0]",
        "image: lmsysorg/sglang, args: [python3, -m, sglang_router.launch_router, --model-path, m]",
        "image: lmsysorg/sglang, command: [python3, -m, sglang.bench_serving, --model, m]",
        "image: vllm/vllm-openai, command: [vllm, bench, serve, --model, m]",
        "image: vllm/vllm-openai, command: [sh, -c, 'ray start --block']",
        "image: vllm/vllm-openai, command: [sleep, infinity]",
        "image: vllm/vllm-router, args: [--port, '80']"}) {
    const std::string other = deployment("other", container);
    EXPECT_THAT(labels_after(other, {.base_model = "m"}),
                HasSubstr("Deployment other: its program is not an engine's server"))
        << container;
    const auto injected = inject_agent(other + vllm("a", "m"), {.base_model = "m"});
    EXPECT_EQ(decode_yaml_stream(injected.value().yaml)->front(), decode_yaml(other).value());
  }
  EXPECT_EQ(labels_after(vllm("a", "org/router-7b")), "a=org/router-7b");
}

TEST(InjectChart, TakesAnUnknownProgramOnlyIfNothingElseIsAnEngine) {
  const std::string script =
      deployment("s", "image: vllm/vllm-openai, command: [sh, -c, 'sleep 5 && /start']");
  EXPECT_EQ(labels_after(script, {.base_model = "m"}), "s=m");
  EXPECT_EQ(labels_after(script + vllm("a", "m"), {.base_model = "m"}), "a=m");
  EXPECT_EQ(labels_after(script + vllm("a", "m"), {.base_model = "m", .workloads = {"s"}}), "s=m");

  const std::string redis = deployment("r", "image: redis");
  const InjectOptions stated{.base_model = "m", .engine = "vllm"};
  const std::string gpu = deployment("o", "image: ours, resources: {limits: {nvidia.com/gpu: 1}}");
  EXPECT_EQ(labels_after(redis + gpu, stated), "o=m");
  EXPECT_THAT(labels_after(redis + deployment("o", "image: ours"), stated),
              HasSubstr("Name it with --workload"));
}

TEST(InjectChart, SaysWhichEnginesItCannotChange) {
  const auto injected = inject_agent(
      vllm("a", "m") + deployment("b", "command: [vllm, serve, m]", "DaemonSet") +
          deployment("c", "command: [python3, -m, dynamo.vllm]") + vllm("d", "m, -dp=8, -ep") +
          vllm("e", "m, --enable-eplb") + deployment("f", "image: redis"),
      {});
  EXPECT_THAT(injected.value().skipped,
              ElementsAre(HasSubstr("DaemonSet b: only Deployments"), HasSubstr("add --gateway"),
                          HasSubstr("Deployment d: since 0.36"), HasSubstr("--enable-eplb")));
}

TEST(InjectChart, ReadsWhatKubectlReads) {
  const std::string plain = vllm("a", "m") + vllm("b", "o");
  std::string carriage_returns = plain;
  std::ranges::replace(carriage_returns, '\n', '\r');
  std::string utf16 = "\xFF\xFE";
  for (const char c : plain) utf16 += {c, '\0'};
  const auto documents = decode_yaml_stream(plain).value();
  const std::string json_stream = encode_json(documents[0]) + encode_json(documents[1]);
  const std::string repeated = plain + "kind: Deployment\n";
  for (const std::string& form : {carriage_returns, utf16, json_stream, repeated})
    EXPECT_EQ(inject_agent(form, {}).value().yaml, inject_agent(plain, {}).value().yaml);
  EXPECT_THAT(inject_agent(repeated, {})->warnings, ElementsAre(HasSubstr("duplicate key")));

  json::value item = documents[0];
  item.as_object().erase("kind");
  const json::object list{{"kind", "DeploymentList"}, {"items", json::array(1, item)}};
  EXPECT_THAT(inject_agent(encode_json(list), {}).value().notes,
              ElementsAre(HasSubstr("Deployment a: base model m")));
}

// The parameter says whether the earlier output has a record; that of older versions has none.
class Reinjection : public ::testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    workload = decode_yaml(vllm("a", "m, --max-cpu-loras=4, --port=8001")).value();
    inject({.image = "r/d:1", .for_gateway = true, .operator_account = "ops/first"});
    if (!GetParam()) workload.at("metadata").as_object().erase("annotations");
  }

  Injected inject(const InjectOptions& options = {}) {
    Injected injected = inject_agent(encode_json(workload), options).value();
    workload = decode_yaml(injected.yaml).value();
    return injected;
  }

  json::value& pod() { return workload.at("spec").at("template"); }

  json::object& container(std::size_t index) {
    return pod().at("spec").at("containers").at(index).as_object();
  }

  json::array& engine_args() { return container(0).at("args").as_array(); }

  json::object& agent() { return container(1); }

  std::string variable(std::string_view name) {
    return controllers::graph::literal_env(array_in(agent(), "env"), name).value_or("");
  }

  json::value workload;
};

INSTANTIATE_TEST_SUITE_P(WithRecord, Reinjection, ::testing::Bool());

TEST_P(Reinjection, WithoutFlagsLeavesThePodsAsTheyAre) {
  json::array& env = agent().at("env").as_array();
  env.insert(env.begin() + 1, json::object{{"name", "AWS_REGION"}, {"value", "x"}});
  workload = in_key_order(workload);
  const json::value before = pod();
  for (int run = 0; run < 2; ++run) {
    const Injected injected = inject();
    EXPECT_EQ(pod(), before);
    EXPECT_THAT(injected.notes, ElementsAre(HasSubstr("already has the agent")));
    EXPECT_THAT(injected.warnings, IsEmpty());
    EXPECT_THAT(injected.operator_accounts, ElementsAre("ops/first"));
  }
}

TEST_P(Reinjection, FollowsNewFlags) {
  const Injected injected = inject({.image = "r/d:2", .operator_account = "ops/second"});
  EXPECT_EQ(text_in(agent(), "image"), "r/d:2");
  EXPECT_EQ(variable(kOperatorAccountVariable), "ops/second");
  EXPECT_THAT(injected.operator_accounts, ElementsAre("ops/second"));
  EXPECT_THAT(injected.warnings, IsEmpty());
  EXPECT_THAT(injected.notes,
              ElementsAre(HasSubstr("updated the agent's DYNAMOD_OPERATOR_ACCOUNT, image")));
}

TEST_P(Reinjection, FollowsTheEngineAndKeepsTheUsersSettings) {
  engine_args()[1] = "--max-cpu-loras=64";
  engine_args()[2] = "--port=8002";
  for (const char* word : {"--max-lora-rank", "8", "--probe"})
    agent().at("args").as_array().emplace_back(word);
  inject();
  EXPECT_EQ(variable("DYNAMOD_HOST_SLOTS"), "64");
  EXPECT_THAT(texts_in(agent(), "args"),
              ElementsAre("agent", "--engine=vllm", "--engine-port=8002", "--base-model=m",
                          "--cache-dir=/dynamod/adapters", "--max-lora-rank", "8", "--probe"));
}

// A Deployment that loads /mnt/models from the volume `source`.
std::string on_volume(std::string_view name, std::string_view source) {
  json::value workload =
      decode_yaml(
          deployment(
              name,
              "command: [vllm, serve, /mnt/models], volumeMounts: [{name: m, mountPath: /mnt}]"))
          .value();
  workload.at_pointer("/spec/template/spec").as_object()["volumes"] =
      decode_yaml(fmt::format("[{{name: m, {}}}]", source)).value();
  return "---\n" + encode_yaml(workload);
}

TEST(InjectChart, OnePathOnTwoVolumesIsTwoModels) {
  const std::string first = on_volume("a", "persistentVolumeClaim: {claimName: llama}");
  const std::string same = first + on_volume("b", "persistentVolumeClaim: {claimName: llama}");
  const std::string other = first + on_volume("b", "persistentVolumeClaim: {claimName: mistral}");
  EXPECT_EQ(labels_after(same, {.base_model = "o/llama"}), "a=o/llama b=o/llama");
  EXPECT_THAT(labels_after(other, {.base_model = "o/llama"}), HasSubstr("choose with --workload"));
  EXPECT_THAT(labels_after(other), HasSubstr("add --workload a with its --base-model"));
  EXPECT_EQ(labels_after(other, {.base_model = "o/llama", .workloads = {"a"}}), "a=o/llama");
}

TEST(InjectChart, AModelOnAGpuIsAnEngineWhateverTheImagesName) {
  EXPECT_EQ(labels_after(deployment("a",
                                    "image: acme/vllm-mooncake, args: [--model, m], resources: "
                                    "{limits: {nvidia.com/gpu: 1}}")),
            "a=m");
}

TEST(InjectChart, RefusesAnEngineOnTheAgentsPort) {
  EXPECT_THAT(labels_after(vllm("a", "m, --port=9090")), HasSubstr("which the agent needs"));
}

TEST(InjectAgain, RemembersAStatedEngine) {
  const std::string script = deployment("a", "image: acme/serve, command: [./start.sh]");
  const std::string once = inject_agent(script, {.base_model = "m", .engine = "vllm"}).value().yaml;
  EXPECT_THAT(inject_agent(once, {.image = "r/d:2"}).value().yaml, HasSubstr("r/d:2"));
}

TEST(InjectAgain, KeepsTheUsersResourcesThatItHasAddedTo) {
  std::string yaml =
      deployment("a",
                 "command: [vllm, serve, m], resources: {limits: {ephemeral-storage: 8Gi}}}, "
                 "{name: dynamod-agent, resources: {limits: {memory: 3Gi}}");
  for (int run = 0; run < 3; ++run) yaml = inject_agent(yaml, {}).value().yaml;
  EXPECT_THAT(yaml, HasSubstr("memory: 3Gi"));
}

TEST(InjectAgain, MakesTheOutputOfOlderVersionsGuaranteed) {
  const std::string burstable = deployment(
      "a",
      "command: [vllm, serve, m], resources: {requests: {cpu: 1}, limits: {cpu: 4, memory: 8Gi}}");
  json::value old = decode_yaml(inject_agent(burstable, {}).value().yaml).value();
  old.at("metadata").as_object().erase("annotations");
  old.at_pointer("/spec/template/spec/containers/0/resources").as_object().erase("requests");
  EXPECT_THAT(inject_agent(encode_json(old), {}).value().yaml, HasSubstr("cpu: 500m"));
}

TEST(InjectAgain, UpdatesTheInitContainerOfAHostPath) {
  json::value workload = decode_yaml(vllm("a", "m")).value();
  workload.at_pointer("/spec/template/spec").as_object()["volumes"] =
      decode_yaml("[{name: dynamod-adapters, hostPath: {path: /c}}]").value();
  const std::string once = inject_agent(encode_json(workload), {.image = "r/d:1"}).value().yaml;
  EXPECT_THAT(inject_agent(once, {}).value().notes,
              ElementsAre(HasSubstr("already has the agent")));
  EXPECT_THAT(
      inject_agent(once, {.image = "r/d:2"}).value().yaml,
      ::testing::AllOf(HasSubstr("dynamod-share-cache"), ::testing::Not(HasSubstr("r/d:1"))));
}

TEST(InjectAgain, KeepsAValueThatTheUserHasEdited) {
  std::string yaml = inject_agent(vllm("a", "m, --max-cpu-loras=40"), {}).value().yaml;
  yaml.replace(yaml.find("\"40\""), 4, "\"30\"");
  yaml.replace(yaml.find("loras=40"), 8, "loras=64");
  EXPECT_THAT(inject_agent(yaml, {}).value().yaml, HasSubstr("\"30\""));
}

TEST(InjectAgain, MovesTheProbesWithTheEnginesPort) {
  const std::string probed = deployment(
      "a", "command: [vllm, serve, m, --port=8001], startupProbe: {tcpSocket: {port: 8001}}");
  std::string yaml = inject_agent(probed, {.for_gateway = true}).value().yaml;
  yaml.replace(yaml.find("--port=8001"), 11, "--port=8002");
  EXPECT_THAT(inject_agent(yaml, {}).value().yaml,
              ::testing::AllOf(HasSubstr("get(8002,"), ::testing::Not(HasSubstr("get(8001,"))));
}

TEST(InjectAgain, KeepsAChosenNameUntilTheEngineGetsAnotherModel) {
  std::string yaml = inject_agent(vllm("a", "org/one"), {.base_model = "chat"}).value().yaml;
  EXPECT_EQ(labels_after(yaml), "a=chat");
  EXPECT_EQ(labels_after(yaml, {.base_model = "new", .workloads = {"a"}}), "a=new");
  yaml.replace(yaml.find("- org/one"), 9, "- org/two");
  EXPECT_EQ(labels_after(yaml), "a=org/two");
}

TEST(InjectAgain, CorrectsTheOneLabelThatOlderVersionsGaveAllEngines) {
  std::string yaml;
  for (const std::string& engine : {vllm("a", "org/llama"), vllm("b", "org/mistral")}) {
    auto old = decode_yaml(inject_agent(engine, {.base_model = "org/llama"}).value().yaml).value();
    old.at("metadata").as_object().erase("annotations");
    yaml += "---\n" + encode_yaml(old);
  }
  EXPECT_EQ(labels_after(yaml), "a=org/llama b=org/mistral");
  EXPECT_THAT(inject_agent(yaml, {}).value().yaml, HasSubstr("--base-model=org/mistral"));
  EXPECT_THAT(inject_agent(yaml, {.base_model = "org/llama"}).value().warnings,
              ElementsAre(HasSubstr("Deployment b: it has the label of another base model")));
}

TEST(InjectAgain, RefusesARecordThatItCannotRead) {
  json::value workload = decode_yaml(vllm("a", "m")).value();
  for (const char* record : {"[", R"({"version":2})"}) {
    make_object(make_object(workload.as_object(), "metadata"), "annotations")[kInjectedAnnotation] =
        record;
    EXPECT_THAT(labels_after(encode_json(workload)), HasSubstr("Deployment a: its annotation"));
  }
}

TEST(InjectChart, GivesTheAgentTheCollectorOfTheAnnotation) {
  std::string manifest = vllm("a", "meta/llama");
  const std::string_view start = "template: {";
  manifest.insert(manifest.find(start) + start.size(),
                  "metadata: {annotations: {dynamod.dev/traces-endpoint: 'http://old:4318'}}, ");
  manifest = inject_agent(manifest, {}).value().yaml;
  EXPECT_THAT(manifest, HasSubstr("OTEL_EXPORTER_OTLP_ENDPOINT"));
  manifest.replace(manifest.find("old", manifest.find("traces-endpoint")), 3, "new");
  const json::value again = decode_yaml(inject_agent(manifest, {}).value().yaml).value();
  EXPECT_THAT(encode_json(*find_json(again, "spec.template.spec")),
              ::testing::AllOf(HasSubstr("//new:"), ::testing::Not(HasSubstr("//old:"))));
}

}  // namespace
}  // namespace dynamod::install
