// What `dynamod inject` makes of workloads as people write them.
#include "install/inject.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "protocol/lora/base_model.h"

namespace dynamod::install {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

InjectOptions options() {
  return {.base_model = "org/base", .image = "dynamod:1"};
}

std::string workload(std::string_view containers, std::string_view kind = "Deployment") {
  return fmt::format(R"(
apiVersion: apps/v1
kind: {}
metadata: {{name: llm}}
spec:
  selector: {{matchLabels: {{app: llm}}}}
  template:
    metadata: {{labels: {{app: llm}}}}
    spec:
      volumes: [{{name: shm, emptyDir: {{}}}}]
      containers: [{}]
)",
                     kind, containers);
}

constexpr std::string_view kVllm =
    "{name: server, image: 'vllm/vllm-openai:v1', args: [org/base, --port, '8001']}";

json::object pod_of(const Result<Injected>& injected) {
  EXPECT_TRUE(injected) << injected.error().message;
  return object_at(decode_yaml(injected->yaml)->as_object(), "spec.template");
}

std::string error_of(std::string_view yaml, const InjectOptions& given = options()) {
  const auto injected = inject_agent(yaml, given);
  return injected ? "no error" : injected.error().message;
}

TEST(Inject, WarnsOfAnImageForCpusUnlessTheContainerHasAGpu) {
  const auto warnings = [](std::string_view limits) {
    const std::string container = fmt::format(
        "{{name: server, image: 'vllm/vllm-openai-cpu:v0.31.0', args: [org/base], "
        "resources: {{limits: {{{}}}}}}}",
        limits);
    return inject_agent(workload(container), options()).value().warnings;
  };
  const auto has_warning = ::testing::Contains(HasSubstr("Deployment llm: on CPUs, vLLM before"));
  EXPECT_THAT(warnings("cpu: 4"), has_warning);
  EXPECT_THAT(warnings("nvidia.com/gpu: 1"), ::testing::Not(has_warning));
}

TEST(Inject, WarnsOfAnEngineThatServesOnlyGrpc) {
  const std::pair<const char*, bool> rows[] = {
      {"[python3, -m, vllm.entrypoints.grpc_server, --model, org/base]", true},
      {"[sh, -c, 'vllm serve org/base --grpc']", true},
      {"[vllm, serve, org/grpc, --otlp-traces-endpoint, 'grpc://collector']", false}};
  for (const auto& [command, is_warned] : rows) {
    const auto container = fmt::format("{{name: server, image: vllm, command: {}}}", command);
    EXPECT_THAT(inject_agent(workload(container), options()).value().warnings,
                ::testing::Contains(HasSubstr("serves gRPC")).Times(is_warned ? 1 : 0))
        << command;
  }
}

TEST(Inject, AddsTheAgentTheLabelAndWhatTheEngineNeeds) {
  for (const char* kind : {"Deployment", "StatefulSet"}) {
    const json::object pod = pod_of(inject_agent(
        workload(fmt::format("{{name: main, image: envoy}}, {}", kVllm), kind), options()));
    const json::array& containers = array_at(pod, "spec.containers");
    ASSERT_EQ(containers.size(), 3U);
    EXPECT_EQ(encode_json(containers[0]), R"({"name":"main","image":"envoy"})");
    EXPECT_EQ(string_at(containers[1], "name"), "server");
    EXPECT_THAT(texts_in(containers[1].as_object(), "args"),
                ElementsAre("org/base", "--port", "9091", "--host", "127.0.0.1", "--enable-lora",
                            "--max-lora-rank", "16"));
    EXPECT_EQ(string_at(containers[1], "env[0].name"), "VLLM_ALLOW_RUNTIME_LORA_UPDATING");
    EXPECT_EQ(string_at(containers[2], "image"), "dynamod:1");
    EXPECT_THAT(texts_in(containers[2].as_object(), "args"),
                ElementsAre("agent", "--engine=vllm", "--engine-port=9091", "--base-model=org/base",
                            "--max-lora-rank=16", "--cache-dir=/dynamod/adapters"));
    EXPECT_THAT(encode_json(containers[2]),
                ::testing::AllOf(HasSubstr(R"({"name":"DYNAMOD_CLIENT_PORT","value":"8001"})"),
                                 HasSubstr(R"({"name":"DYNAMOD_AGENT_AUTH","value":"true"})")));
    EXPECT_EQ(array_at(pod, "spec.volumes").size(), 4U);
    EXPECT_EQ(text_in(object_at(pod, "metadata.labels"), "app"), "llm");
    EXPECT_EQ(text_in(object_at(pod, "metadata.labels"), lora::kBaseModelHashLabel),
              lora::base_model_hash("org/base"));
    EXPECT_EQ(text_in(object_at(pod, "metadata.annotations"), lora::kBaseModelAnnotation),
              "org/base");
  }
}

TEST(Inject, GivesTheAgentWhatPodSecurityAndQuotasAskFor) {
  const json::value pod = pod_of(inject_agent(
      workload("{name: e, image: vllm, resources: {limits: {memory: 9Gi}, requests: {cpu: 1}}, "
               "securityContext: {runAsUser: 7, privileged: true}}"),
      options()));
  EXPECT_EQ(encode_json(*find_json(pod, "spec.containers[1].securityContext")),
            R"({"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"runAsUser":7})");
  EXPECT_EQ(encode_json(*find_json(pod, "spec.containers[1].resources")),
            R"({"requests":{"cpu":"500m","memory":"64Mi"},"limits":{"memory":"512Mi"}})");
}

TEST(Inject, ChangesNothingTheSecondTime) {
  const auto first = inject_agent(workload(kVllm), options());
  const auto second = inject_agent(first->yaml, options());
  ASSERT_TRUE(second);
  EXPECT_EQ(second->yaml, first->yaml);
  EXPECT_THAT(second->notes, ElementsAre("Deployment llm: already has the agent"));
  EXPECT_THAT(error_of(first->yaml, {.base_model = "other"}), HasSubstr("already injected"));
}

TEST(Inject, PassesOtherDocumentsThroughAndLooksIntoLists) {
  const std::string redis = workload("{name: cache, image: redis}");
  const std::string list =
      encode_json(json::object{{"kind", "List"}, {"items", {*decode_yaml(workload(kVllm)), 7}}});
  const auto injected = inject_agent(redis + "---\n" + list, options());
  ASSERT_TRUE(injected);
  const auto documents = decode_yaml_stream(injected->yaml);
  ASSERT_EQ(documents->size(), 2U);
  EXPECT_TRUE(equal_json(documents->at(0), *decode_yaml(redis)));
  EXPECT_EQ(string_at(documents->at(1), "items[0].spec.template.spec.containers[1].name"),
            "dynamod-agent");
}

TEST(Inject, InsertsFlagsIntoAShellCommandAndSaysSo) {
  const auto injected = inject_agent(
      workload("{name: e, command: [sh, -c], args: ['python3 -m sglang.launch_server']}"),
      options());
  ASSERT_TRUE(injected);
  EXPECT_THAT(injected->yaml, HasSubstr("launch_server --enable-lora"));
  EXPECT_THAT(injected->notes, ElementsAre(HasSubstr("inserted into its shell's text")));
  EXPECT_THAT(injected->warnings, ElementsAre(HasSubstr("write --host 0.0.0.0 into")));
}

TEST(Inject, TakesTheEngineAndItsContainerFromTheUser) {
  const std::string yaml = workload("{name: a, image: ours}, {name: b, image: ours}");
  EXPECT_THAT(error_of(yaml), HasSubstr("add --engine vllm or sglang"));
  EXPECT_THAT(error_of(yaml, {.base_model = "m", .engine = "sglang"}), HasSubstr("--container"));
  const json::value pod =
      pod_of(inject_agent(yaml, {.base_model = "m", .container = "b", .engine = "sglang"}));
  EXPECT_EQ(string_at(pod, "spec.containers[1].args[0]"), "--port");
  EXPECT_EQ(string_at(pod, "spec.containers[2].args[1]"), "--engine=sglang");
}

TEST(Inject, RecognisesNativeSidecars) {
  const auto with_sidecar = [](std::string_view fields) {
    return workload(kVllm) +
           fmt::format(
               "      initContainers: [{{restartPolicy: Always, ports: [{{containerPort: "
               "9090}}], {}}}]\n",
               fields);
  };
  const json::value pod =
      pod_of(inject_agent(with_sidecar("name: dynamod-agent, image: ours"), options()));
  EXPECT_EQ(array_at(pod.as_object(), "spec.containers").size(), 1U);
  EXPECT_EQ(string_at(pod, "spec.initContainers[0].args[1]"), "--engine=vllm");
  EXPECT_THAT(error_of(with_sidecar("name: metrics")),
              HasSubstr("container metrics has port 9090"));
}

TEST(Inject, CompletesAnAgentHoweverItNamesItsEngine) {
  const std::string variable = "env: [{name: DYNAMOD_ENGINE, value: vllm}]";
  const std::string agents[] = {"image: ours, args: [agent, --engine=vllm]",
                                "image: ours, args: [agent, --engine, vllm]",
                                "image: ours, args: [agent], " + variable,
                                "image: ours, command: [dynamod, agent], " + variable,
                                "image: ours, command: [sh, -c, exec dynamod agent], " + variable,
                                "image: dynamod, args: [agent], envFrom: [{secretRef: {name: s}}]"};
  for (const std::string& fields : agents) {
    for (const bool is_native : {false, true}) {
      SCOPED_TRACE(fields + (is_native ? ", as a native sidecar" : ""));
      const std::string agent = "{name: lora, " + fields + "}";
      const auto injected =
          inject_agent(is_native ? workload(kVllm) + "      initContainers: [" + agent + "]\n"
                                 : workload(fmt::format("{}, {}", kVllm, agent)),
                       options());
      const json::value pod = pod_of(injected);
      EXPECT_EQ(array_at(pod.as_object(), "spec.containers").size(), is_native ? 1U : 2U);
      const std::string place = is_native ? "spec.initContainers[0]" : "spec.containers[1]";
      EXPECT_EQ(string_at(pod, place + ".name"), "lora");
      EXPECT_EQ(string_at(pod, place + ".volumeMounts[0].name"), "dynamod-adapters");
      EXPECT_EQ(inject_agent(injected->yaml, options()).value().yaml, injected->yaml);
    }
  }
}

TEST(Inject, LeavesTheAgentOfAnotherProductAlone) {
  const json::value pod = pod_of(inject_agent(
      workload(fmt::format("{}, {{name: vault, image: vault, args: [agent]}}", kVllm)), options()));
  EXPECT_EQ(string_at(pod, "spec.containers[1].volumeMounts[0].name"), "");
  EXPECT_EQ(string_at(pod, "spec.containers[2].name"), "dynamod-agent");
}

TEST(Inject, PreparesAPlainEngineForAGateway) {
  InjectOptions given = options();
  given.for_gateway = true;
  const auto injected = inject_agent(workload(kVllm), given);
  const json::object pod = pod_of(injected);
  EXPECT_EQ(texts_in(array_at(pod, "spec.containers").at(0).as_object(), "args").back(), "32");
  EXPECT_EQ(encode_json(array_at(pod, "spec.containers").at(1).at("env")),
            R"([{"name":"DYNAMOD_HOST_SLOTS","value":"32"},)"
            R"({"name":"DYNAMOD_BATCH_SLOTS","value":"8"},)"
            R"({"name":"DYNAMOD_VERSIONED_NAMES","value":"true"},)"
            R"({"name":"DYNAMOD_CACHE_KEEP_FREE","value":"20"},)"
            R"({"name":"DYNAMOD_CACHE_STORAGE_LIMIT","valueFrom":{"resourceFieldRef":)"
            R"({"resource":"limits.ephemeral-storage","divisor":"1"}}},)"
            R"({"name":"DYNAMOD_AGENT_AUTH","value":"true"},)"
            R"({"name":"DYNAMOD_OPERATOR_ACCOUNT","value":"dynamo-system/dynamo-operator"},)"
            R"({"name":"DYNAMOD_GATEWAY_ACCOUNT","value":"dynamod-gateway"},)"
            R"({"name":"DYNAMOD_RESTRICT_ADDRESSES","value":"true"},)"
            R"({"name":"DYNAMOD_PEER_TOKEN_FILE","value":"/dynamod/peer-token/token"}])");
  for (const json::value& container : array_at(pod, "spec.containers"))
    EXPECT_EQ(string_at(container, "lifecycle.preStop.httpGet.path"), "/v1/drain?serve=120");
  EXPECT_EQ(inject_agent(injected->yaml, given).value().yaml, injected->yaml);
}

// Returns the manifest after `edit` has changed its spec, and an injection for a gateway.
json::value injected_after(json::value document, const std::function<void(json::object&)>& edit) {
  edit(document.at("spec").as_object());
  const InjectOptions given{.base_model = "m", .for_gateway = true};
  return decode_yaml(inject_agent(encode_json(document), given).value().yaml).value();
}

json::object& pod_spec_in(json::object& spec) {
  return make_object(make_object(spec, "template"), "spec");
}

std::string period_and_hooks(const json::value& document) {
  const json::object& pod = object_at(document.as_object(), "spec.template.spec");
  std::string text = std::to_string(integer_in(pod, "terminationGracePeriodSeconds"));
  for (const json::value& container : array_in(pod, "containers"))
    text += " " + string_at(container, "lifecycle.preStop.httpGet.path");
  return text;
}

TEST(Inject, LetsAStopWaitForAnswersUnlessTheUserHasChosenOtherwise) {
  const std::string is_long = "1800 /v1/drain?serve=120 /v1/drain?serve=120";
  const std::string is_short = "120 /v1/drain /v1/drain";
  const auto nothing = [](json::object&) {};
  const auto recreate = [](json::object& spec) { spec["strategy"] = {{"type", "Recreate"}}; };
  const auto own_period = [](json::object& spec) {
    pod_spec_in(spec)["terminationGracePeriodSeconds"] = 600;
  };
  const json::value deployment = decode_yaml(workload(kVllm)).value();
  const json::value injected = injected_after(deployment, nothing);
  EXPECT_EQ(period_and_hooks(injected), is_long);
  for (const json::value& before : {deployment, injected}) {
    EXPECT_EQ(period_and_hooks(injected_after(before, recreate)), is_short);
    EXPECT_EQ(period_and_hooks(injected_after(before, own_period)), "600 /v1/drain /v1/drain");
  }
  const json::value set = decode_yaml(workload(kVllm, "StatefulSet")).value();
  EXPECT_EQ(period_and_hooks(injected_after(set, nothing)), is_short);
  EXPECT_EQ(period_and_hooks(injected_after(set, [](json::object& spec) { spec["replicas"] = 2; })),
            is_long);
}

// Release 0.4.0 wrote such a pod for every strategy.
TEST(Inject, RestartsNoPodToLengthenItsStop) {
  const json::value earlier =
      injected_after(decode_yaml(workload(kVllm)).value(),
                     [](json::object& spec) { spec["strategy"] = {{"type", "Recreate"}}; });
  const json::value again =
      injected_after(earlier, [](json::object& spec) { spec.erase("strategy"); });
  EXPECT_EQ(again.at("spec").at("template"), earlier.at("spec").at("template"));
}

TEST(Inject, ScrapesAnEngineOnLoopbackThroughItsAgent) {
  json::value document = decode_yaml(workload(kVllm)).value();
  document.at("spec").at("template").at("metadata").as_object()["annotations"] =
      json::object{{"prometheus.io/port", "8001"}};
  const json::object pod =
      pod_of(inject_agent(encode_json(document), {.base_model = "m", .for_gateway = true}));
  EXPECT_THAT(texts_in(array_at(pod, "spec.containers").at(0).as_object(), "args"),
              ::testing::Contains("127.0.0.1"));
  const json::object& annotations = object_at(pod, "metadata.annotations");
  EXPECT_EQ(text_in(annotations, "prometheus.io/port"), "9090");
  EXPECT_EQ(text_in(annotations, "prometheus.io/path"), "/engine/metrics");
}

TEST(Inject, TakesOverTheClientsPortOrSaysWhyItStaysOpen) {
  const struct {
    std::string_view containers;
    std::string_view outcome;  // the port that is taken over, or a part of the warning
  } rows[] = {
      {"{name: e, command: [vllm, serve, org/base]}", "8000"},
      {"{name: e, command: [vllm, serve, org/base, --host=0.0.0.0, --port=8080]}", "8080"},
      {"{name: e, command: [vllm, serve, org/base, --port=80]}", "cannot take over --port 80"},
      {"{name: e, command: [vllm, serve, org/base], "
       "env: [{name: VLLM_PLUGINS, value: lora_filesystem_resolver}]}",
       "a resolver"},
      {"{name: e, command: [sglang, serve, --model-path, org/base]}", "30000"},
      {"{name: e, command: [sh, -c, 'vllm serve org/base --port 8081 --max-lora-rank 8']}", "8081"},
      {"{name: e, command: [vllm, serve, org/base]}, {name: dynamod-agent, args: [agent, --probe]}",
       "8000"},
      {"{name: e, command: [vllm, serve, org/base, --config, c.yaml]}", "hides its flags"},
      {"{name: e, image: vllm/vllm-openai, command: [bash, /start.sh]}", "hides its flags"},
      {"{name: e, command: [vllm, serve, org/base, --host, 127.0.0.1]}", "an address of its own"},
      {"{name: e, image: vllm/vllm-openai, command: [/serve, org/base]}", "hides its flags"},
      {"{name: e, command: [vllm, serve, org/base, --ssl-certfile, c]}", "plain HTTP on one port"},
      {"{name: e, command: [vllm, serve, org/base, --root-path, /a]}", "it has --root-path"},
      {"{name: e, command: [vllm, serve, org/base]}, "
       "{name: dynamod-agent, env: [{name: DYNAMOD_ENGINE_URL, value: 'http://a'}]}",
       "your own --engine-url"}};

  for (const auto& [containers, outcome] : rows) {
    SCOPED_TRACE(containers);
    const auto injected = inject_agent(workload(containers), options());
    const json::object pod = pod_of(injected);
    const auto port = text_in(object_at(pod, "metadata.annotations"), "dynamod.dev/client-port");
    const std::string engine = encode_json(array_at(pod, "spec.containers").front());
    EXPECT_EQ(engine.contains("9091"), !port.empty());
    const auto warning = HasSubstr(port.empty() ? std::string(outcome) : "can load and unload");
    EXPECT_THAT(injected->warnings, ::testing::Contains(warning).Times(port.empty() ? 1 : 0));
    EXPECT_TRUE(port.empty() || (port == outcome && engine.contains("127.0.0.1"))) << engine;
    EXPECT_EQ(inject_agent(injected->yaml, options()).value().yaml, injected->yaml);
  }
}

TEST(Inject, KeepsTheProbesThatPassThroughTheAgentUntilAGatewayClosesItsPort) {
  const auto injected = inject_agent(
      workload("{name: e, command: [vllm, serve, org/base], ports: [{name: http, containerPort: "
               "8000}], readinessProbe: {httpGet: {path: /v1/models, port: http}}, livenessProbe: "
               "{httpGet: {path: /health, port: http}}, startupProbe: {tcpSocket: {port: 8000}}}"),
      options());
  const json::value pod = pod_of(injected);
  EXPECT_EQ(string_at(pod, "spec.containers[0].readinessProbe.httpGet.path"), "/v1/models");
  for (const std::string probe : {"livenessProbe", "startupProbe"}) {
    EXPECT_THAT(string_at(pod, "spec.containers[0]." + probe + ".exec.command[2]"),
                HasSubstr("get(9091, '/health')"));
  }

  InjectOptions for_gateway = options();
  for_gateway.for_gateway = true;
  const std::string closed = inject_agent(injected->yaml, for_gateway).value().yaml;
  for (const char* gone : {"9091", "client-port", "CLIENT_PORT", "/v1/models"})
    EXPECT_FALSE(closed.contains(gone)) << gone;
}

TEST(Inject, JudgesAnEditedResultAgain) {
  const std::string first = inject_agent(workload(kVllm), options()).value().yaml;

  const struct {
    std::vector<const char*> words;
    std::string_view client_port;
    std::string_view engine;
  } rows[] = {{{"--port", "8001"}, "8001", R"("--port","9091")"},
              {{"--port", "8002"}, "8002", R"("--port","9091")"},
              {{"--ssl-certfile", "c"}, "", R"("--port","8001","--host","0.0.0.0")"}};

  for (const auto& [words, client_port, engine] : rows) {
    json::value edited = decode_yaml(first).value();
    json::array& args = edited.at_pointer("/spec/template/spec/containers/0/args").as_array();
    for (const char* word : words) args.emplace_back(word);
    const json::object pod = pod_of(inject_agent(encode_json(edited), options()));
    EXPECT_EQ(text_in(object_at(pod, "metadata.annotations"), "dynamod.dev/client-port"),
              client_port);
    EXPECT_THAT(encode_json(array_at(pod, "spec.containers")[0]), HasSubstr(engine));
    EXPECT_EQ(encode_json(pod).contains("DYNAMOD_CLIENT_PORT"), !client_port.empty());
  }
}

TEST(Inject, GivesNoEarlierAgentTheClientsPortWithoutAnImage) {
  json::value earlier = decode_yaml(workload(kVllm)).value();
  json::object& metadata = earlier.at_pointer("/spec/template/metadata").as_object();
  metadata["annotations"] = json::object{{"dynamod.dev/engine-loopback", "false"}};
  earlier = decode_yaml(inject_agent(encode_json(earlier), options()).value().yaml).value();
  earlier.at_pointer("/spec/template/metadata/annotations")
      .as_object()
      .erase("dynamod.dev/engine-loopback");
  EXPECT_THAT(error_of(encode_json(earlier), {}), HasSubstr("with --image"));
  EXPECT_THAT(inject_agent(encode_json(earlier), options()).value().notes,
              ElementsAre(HasSubstr("now serves the engine's clients")));
  const std::string own_agent = fmt::format("{}, {{name: dynamod-agent, image: ours}}", kVllm);
  EXPECT_EQ(error_of(workload(own_agent), {}), "no error");
}

TEST(Inject, RefusesAPodThatUsesThePortToWhichTheEngineMoves) {
  EXPECT_THAT(error_of(workload(
                  fmt::format("{}, {{name: push, ports: [{{containerPort: 9091}}]}}", kVllm))),
              HasSubstr("container push has port 9091"));
}

TEST(Inject, GivesOnlyTheAgentApiAccessAndTheNamedAccounts) {
  InjectOptions given = options();
  given.gateway_accounts = {"a", "b"};
  const auto injected =
      inject_agent(workload(kVllm) + "      automountServiceAccountToken: false\n", given);
  const json::value pod = pod_of(injected);
  EXPECT_THAT(encode_json(*find_json(pod, "spec.containers[1].env")),
              HasSubstr(R"({"name":"DYNAMOD_GATEWAY_ACCOUNT","value":"a,b"})"));
  EXPECT_EQ(string_at(pod, "spec.containers[1].volumeMounts[1].mountPath"),
            "/var/run/secrets/kubernetes.io/serviceaccount");
  EXPECT_EQ(string_at(pod, "spec.volumes[2].projected.sources[0].serviceAccountToken.path"),
            "token");
  EXPECT_EQ(pod.at("spec").at("containers").at(0).at("volumeMounts").as_array().size(), 1U);

  given.operator_account = "ops/other";
  const std::string own_agent =
      "{name: dynamod-agent, env: [{name: DYNAMOD_OPERATOR_ACCOUNT, value: a/b}]}";
  EXPECT_THAT(inject_agent(workload(fmt::format("{}, {}", kVllm, own_agent)), given)->warnings,
              ElementsAre(HasSubstr("keeps its own DYNAMOD_OPERATOR_ACCOUNT")));
  for (const char* account : {"name", "a/b/c", "/b", "a/$(B)"}) {
    given.operator_account = account;
    EXPECT_THAT(error_of(workload(kVllm), given), HasSubstr("must be NAMESPACE/NAME"));
  }
}

TEST(Inject, PutsTheAgentBesideDynamosWorkerForAGateway) {
  InjectOptions given = options();
  given.for_gateway = true;
  const auto injected = inject_agent(
      workload("{name: f, command: [python3, -m, dynamo.frontend]}, {name: w, command: [python3, "
               "-m, dynamo.vllm], ports: [{name: system, containerPort: 9090}]}"),
      given);
  const json::value pod = pod_of(injected);
  EXPECT_EQ(encode_json(*find_json(pod, "spec.containers[1].ports")),
            R"([{"containerPort":9091,"name":"worker","protocol":"TCP"}])");
  EXPECT_EQ(string_at(pod, "spec.containers[2].args[1]"), "--engine=dynamo");
  EXPECT_EQ(inject_agent(injected->yaml, given).value().yaml, injected->yaml);
}

TEST(Inject, RefusesWhatCannotWork) {
  EXPECT_THAT(error_of(""), HasSubstr("no Deployment or StatefulSet"));
  EXPECT_THAT(error_of("a: [b"), HasSubstr("line"));
  EXPECT_THAT(error_of(workload("{name: e, image: vllm}"), {}), HasSubstr("with its --base-model"));
  EXPECT_THAT(error_of(workload("{name: e, command: [python3, -m, dynamo.vllm]}")),
              HasSubstr("Deployment llm: it runs Dynamo's own worker"));
  EXPECT_THAT(error_of(workload("{name: e, image: vllm, ports: [{containerPort: 9090}]}")),
              HasSubstr("container e has port 9090"));
}

}  // namespace
}  // namespace dynamod::install
