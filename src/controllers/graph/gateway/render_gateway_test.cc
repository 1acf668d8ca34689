// What the gateway annotations refuse, and what they do to workers. testdata/gateway*.yaml has
// whole graphs.
#include "controllers/graph/gateway/render_gateway.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/admission/admission_plan.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/render/render_component.h"
#include "controllers/graph/render/render_fixture.h"
#include "kube/decode.h"

namespace dynamod::controllers::graph {
namespace {

constexpr std::string_view kGatewayOn = R"(dynamod.dev/gateway: "true")";
constexpr std::string_view kFrontendYaml =
    "{name: Frontend, type: frontend, podTemplate: {spec: {containers: [{name: main, image: i}]}}}";

std::string worker_yaml(std::string_view container, std::string_view name = "Worker") {
  return fmt::format(
      "{{name: {}, type: worker, modelRef: {{name: m}}, podTemplate: {{spec: {{containers: "
      "[{{name: main, image: i, {}}}]}}}}}}",
      name, container);
}

json::value graph_document(std::string_view annotations, std::string_view components,
                           std::string_view name = "g") {
  return decode_yaml(fmt::format("{{apiVersion: nvidia.com/v1beta1, kind: DynamoGraphDeployment, "
                                 "metadata: {{name: {}, namespace: demo, annotations: {{{}}}}}, "
                                 "spec: {{components: [{}]}}}}",
                                 name, annotations, components))
      .value();
}

kinds::DynamoGraphDeployment typed_graph(const json::value& document) {
  return kube::from_json<kinds::DynamoGraphDeployment>(document).value();
}

// Of the Deployment g-worker.
json::object worker_pod_spec(const json::value& document) {
  for (const Wanted& object : all_objects(typed_graph(document))) {
    if (object.type == kDeployments && object.key().name == "g-worker")
      return object_at(object.object, "spec.template.spec");
  }
  return {};
}

const json::object& container_at(const json::object& pod_spec, std::size_t index) {
  return array_in(pod_spec, "containers").at(index).as_object();
}

std::string variable_of(const json::object& container, std::string_view name) {
  return literal_env(array_in(container, "env"), name).value_or("-");
}

std::string admission_problems(json::value document) {
  kube::AdmissionRequest request;
  request.ns = "demo";
  request.object = std::move(document);
  const AdmissionPlan plan =
      plan_admission(request, {.agent_image = "dynamod", .agent_auth = {"a/b"}});
  return plan.verdict.problems.empty() ? "" : kube::problems_text(plan.verdict.problems);
}

TEST(PlanGateway, DynamosWorkersGetVersionedNamesOnlyOnRequestAndBehindAGateway) {
  const std::string components =
      fmt::format("{}, {}", kFrontendYaml, worker_yaml("command: [python3, -m, dynamo.vllm]"));
  const std::string versioned = "dynamod.dev/versioned-names: 'true'";
  const auto setting = [&](std::string_view annotations) {
    const json::object pod = worker_pod_spec(graph_document(annotations, components));
    return variable_of(container_at(pod, 1), "DYNAMOD_VERSIONED_NAMES");
  };
  EXPECT_EQ(setting(kGatewayOn), "-");
  EXPECT_EQ(setting(fmt::format("{}, {}", kGatewayOn, versioned)), "true");
  EXPECT_THAT(admission_problems(graph_document(versioned, components)),
              ::testing::HasSubstr("needs a gateway"));
}

TEST(PlanGateway, WarnsOfDynamoWorkersThatCanAnswerWrongly) {
  const auto warning = [](std::string_view annotations, std::string_view type,
                          std::string_view engine) {
    const std::string components = fmt::format(
        "{{name: W, type: {}, modelRef: {{name: m}}, podTemplate: {{spec: {{containers: [{{name: "
        "main, image: 'ai-dynamo/i:1.5.1', command: [python3, -m, dynamo.{}]}}]}}}}}}, {}",
        type, engine, kFrontendYaml);
    const RenderedGraph rendered =
        render_graph(typed_graph(graph_document(annotations, components)), {});
    const std::vector<Addition>& additions = rendered.components.at(0).additions;
    const auto found = std::ranges::find(additions, "CheckDynamoWorker", &Addition::reason);
    return found == additions.end() ? "" : found->message;
  };
  using ::testing::HasSubstr;
  const std::string versioned = fmt::format("{}, dynamod.dev/versioned-names: 'true'", kGatewayOn);
  EXPECT_EQ(warning("", "worker", "vllm"), "");
  EXPECT_THAT(warning("", "prefill", "vllm"), HasSubstr("one version may prefill"));
  EXPECT_THAT(warning(kGatewayOn, "worker", "sglang"), HasSubstr("with the base model"));
  EXPECT_EQ(warning(versioned, "prefill", "sglang"), "");
  EXPECT_THAT(warning(versioned + ", dynamod.dev/gateway-api-keys-secret: k", "worker", "sglang"),
              HasSubstr("so tenants get 403"));
}

TEST(PlanGateway, RefusesWhatCannotWork) {
  struct Row {
    std::string annotation;
    std::string components;
    std::string problem;
    std::string name = "g";
  };

  const std::string plain = worker_yaml("command: [vllm, serve, m]");
  const std::string dynamo = worker_yaml("command: [python3, -m, dynamo.vllm]", "Stock");
  const auto beside = [&dynamo](std::string_view container) {
    return fmt::format(
        "{}, {{name: F, type: frontend, podTemplate: {{spec: {{containers: [{{name: main, "
        "{}}}]}}}}}}",
        dynamo, container);
  };
  const std::string versioned = "dynamod.dev/versioned-names: 'true'";
  const Row rows[] = {
      {"dynamod.dev/versioned-names: 'yes'", plain, R"(must be "true" or "false")"},
      {versioned, beside("image: vllm-runtime:1.2.1"), "F runs a Dynamo before 1.3: upgrade it"},
      {versioned, beside("image: i, args: [--router-mode=direct]"), "F has router mode direct"},
      {versioned, beside("image: i, env: [{name: DYN_LORA_ENABLED, value: 'false'}]"),
       "F has DYN_LORA_ENABLED=false"},
      {"dynamod.dev/gateway-replicas: many", plain, "must be a number from 0 to 100"},
      {"dynamod.dev/gateway-replicas: '101'", plain, "must be a number from 0 to 100"},
      {"dynamod.dev/gateway-tls-secret: other/tls", plain, "must be the name of a Secret"},
      {"dynamod.dev/gateway-api-keys-secret: Keys", plain, "must be the name of a Secret"},
      {R"(dynamod.dev/gateway-resources: '{"cpu":2}')", plain, "must be JSON such as"},
      {"dynamod.dev/gateway-secrets: 'a,..'", plain, "must be up to 16 names of Secrets"},
      {"dynamod.dev/gateway-args: access-log", plain, R"(-args: "access-log" is not a flag)"},
      {"dynamod.dev/gateway-args: --cors-origin a b", plain, R"("b" is not a flag)"},
      {"dynamod.dev/gateway-args: --cors-origin 'a'", plain, "write flags without quotes"},
      {"dynamod.dev/gateway-args: '[1]'", plain, "or a JSON list such as"},
      {"dynamod.dev/gateway-args: --port", plain, "--port: write a number from 1 to 65535"},
      {"dynamod.dev/gateway-args: --metrics-port=0", plain, "write a number from 1 to 65535"},
      {"dynamod.dev/gateway-args: --port=8080", plain, "are both 8080"},
      {"dynamod.dev/gateway-args: --drain-limit=5", plain, "is not a duration"},
      {"dynamod.dev/gateway-args: --namespace=b", plain, "serves its graph's namespace"},
      {"dynamod.dev/gateway-args: --host=localhost", plain, "cannot reach loopback"},
      {"dynamod.dev/gateway-args: --tls-key-file=k, dynamod.dev/gateway-tls-secret: t", plain,
       "is also set by dynamod.dev/gateway-tls-secret"},
      {"dynamod.dev/gateway-args: --" + std::string(kGatewayArgsBytesMax, 'a'), plain,
       "at most 16384 bytes"},
      {"dynamod.dev/stall-limit: soon", plain,
       R"(stall-limit must be a duration such as 90s, not "soon")"},
      {"dynamod.dev/traces-endpoint: collector", plain, "must be the URL of a collector"},
      {"dynamod.dev/fair-queue: 'off'", plain, R"(fair-queue must be "true" or "false")"},
      {"dynamod.dev/gateway-accounts: 'a,$(B)'", plain, "must be names of ServiceAccounts"},
      {"dynamod.dev/agent: 'false'", plain, "a gateway needs a worker that takes adapters"},
      {"a: b", std::string(kFrontendYaml), "a gateway needs a worker that takes adapters"},
      {"a: b", dynamo, "create the graph with a component of type frontend"},
      {"a: b", fmt::format("{}, {}, {}", kFrontendYaml, plain, dynamo), "separate graphs"},
      {"a: b", worker_yaml("command: [vllm, serve, m]", "Gateway"), "both be named g-gateway"},
      {"a: b", worker_yaml("command: [serve]"), "set backendFramework to vllm or sglang"},
      {"a: b", plain, "shorten the name of the graph", std::string(56, 'g')}};
  for (const auto& [annotation, components, problem, name] : rows) {
    const std::string annotations = fmt::format("{}, {}", kGatewayOn, annotation);
    EXPECT_THAT(admission_problems(graph_document(annotations, components, name)),
                ::testing::HasSubstr(problem));
  }
  EXPECT_THAT(admission_problems(graph_document("dynamod.dev/gateway: 'yes'", plain)),
              ::testing::HasSubstr(R"(must be "true" or "false", not "yes")"));
  EXPECT_EQ(admission_problems(graph_document(kGatewayOn, plain)), "");
  EXPECT_EQ(admission_problems(graph_document("dynamod.dev/gateway: 'false'", dynamo)), "");
}

TEST(GatewayWorker, GetsTheSlotsThatItsUserLeftOut) {
  struct Row {
    const char* command;
    const char* added;  // the end of the engine's arguments
    const char* agent;  // its host and batch slots
  };

  const Row rows[] = {
      {"vllm, serve, m", "--max-loras 8 --max-cpu-loras 32", "32 8"},
      {"vllm, serve, m, --max-cpu-loras=4", "16 --max-loras 4", "4 4"},
      {"vllm, serve, m, --max-loras=2", "16 --max-cpu-loras 32", "32 2"},
      {"vllm, serve, m, --max-loras=64", "16 --max-cpu-loras 64", "64 64"},
      {"vllm, serve, m, --max-loras=2, --max-cpu-loras=3", "--max-lora-rank 16", "3 2"},
      {"vllm, serve, m, --max-loras=$(UNKNOWN)", "--max-lora-rank 16", "32 -"},
      {"vllm, serve, m, --config, c.yaml", "--enable-lora", "32 -"},
      {"sh, -c, 'vllm serve m'", "", "32 8"},
      {"sglang, serve, m", "--max-loras-per-batch 9 --max-loaded-loras 32", "32 8"},
      {"sglang, serve, m, --max-host-loras=4", "all --max-loras-per-batch 4", "4 3"},
      {"python3, -m, dynamo.vllm", "--enable-lora --max-loras 8 --max-cpu-loras 32", "32 8"}};
  for (const auto& [command, added, agent] : rows) {
    const std::string worker = worker_yaml(fmt::format("command: [{}]", command));
    const json::object pod =
        worker_pod_spec(graph_document(kGatewayOn, fmt::format("{}, {}", kFrontendYaml, worker)));
    EXPECT_THAT(fmt::format("{}", fmt::join(texts_in(container_at(pod, 0), "args"), " ")),
                ::testing::EndsWith(added))
        << command;
    EXPECT_EQ(variable_of(container_at(pod, 1), "DYNAMOD_HOST_SLOTS") + " " +
                  variable_of(container_at(pod, 1), "DYNAMOD_BATCH_SLOTS"),
              agent)
        << command;
  }
}

TEST(GatewayWorker, IsToldWhichSlotFlagsToWriteIntoAShellsText) {
  const auto graph =
      typed_graph(graph_document(kGatewayOn, worker_yaml("command: [sh, -c, 'vllm serve m $X']")));
  const Addition warning = render_graph(graph, {}).components.at(0).additions.back();
  EXPECT_TRUE(warning.is_warning);
  EXPECT_THAT(warning.message, ::testing::HasSubstr("write --max-loras 8 --max-cpu-loras 32"));
}

TEST(GatewayWorker, ListensOnLoopbackOrIsToldWhatToWrite) {
  struct Row {
    const char* container;
    const char* words;    // a part of its command and arguments
    const char* warning;  // "" for none about its host
  };

  const Row rows[] = {
      {"command: [vllm, serve, m]", "m --host 127.0.0.1 --enable-", ""},
      {"command: [sglang, serve, m]", "m --host 127.0.0.1 --enable-", ""},
      {"command: [vllm, serve, m, --host, 0.0.0.0]", "m --host 127.0.0.1 --enable-", ""},
      {"command: [vllm, serve], args: [m, '--ho=::']", "m --host=127.0.0.1 --enable-", ""},
      {"command: [vllm, serve, m, --host, $(POD_IP)]", "m --host 127.0.0.1 --enable-", ""},
      {"command: [vllm, serve, m, --config, c]", "c --host 127.0.0.1", ""},
      {"command: [vllm, serve, m, $(MORE)]", "127.0.0.1 $(MORE)", "at the end of its arguments"},
      {"command: [vllm, serve, m, $(A)], env: [{name: A, value: '--host=::'}]", "m $(A) --enable",
       "at the end of its arguments"},
      {"command: [sh, -c, 'vllm serve m']", "vllm serve m", "in the shell"},
      {"command: [sh, -c, 'sglang serve m --host 0.0.0.0']", "--host 0.0.0.0", "in the shell"},
      {"command: [sh, -c, 'vllm serve m --host 127.0.0.1']", "--host 127.0.0.1", ""},
      {"command: [sh, -c, 'sglang serve m']", "sglang serve m", ""}};
  for (const auto& [container, words, warning] : rows) {
    SCOPED_TRACE(container);
    const json::value graph = graph_document(kGatewayOn, worker_yaml(container));
    const json::object pod = worker_pod_spec(graph);
    EXPECT_THAT(fmt::format("{}", fmt::join(words_of(container_at(pod, 0)), " ")),
                ::testing::HasSubstr(words));
    const Addition last = render_graph(typed_graph(graph), {}).components.at(0).additions.back();
    EXPECT_EQ(last.message.contains("write --host"), *warning != '\0') << last.message;
    EXPECT_THAT(last.message, ::testing::HasSubstr(warning));
  }
}

TEST(GatewayWorker, IsProbedFromInsideUnlessItKeepsItsHost) {
  const std::string worker = worker_yaml(
      "command: [vllm, serve, m, --port=81, '--host=::'], ports: [{name: web, containerPort: 81}], "
      "startupProbe: {tcpSocket: {port: 81}, periodSeconds: 2}, "
      "readinessProbe: {httpGet: {port: web, path: /v1/models}}, "
      "livenessProbe: {httpGet: {port: 82}}");
  const json::object main = container_at(worker_pod_spec(graph_document(kGatewayOn, worker)), 0);
  for (const char* name : {"startupProbe", "readinessProbe"}) {
    const json::object& probe = object_in(main, name);
    EXPECT_THAT(string_at(probe, "exec.command[2]"), ::testing::HasSubstr("get(81, '/health')"));
    EXPECT_FALSE(probe.contains("httpGet") || probe.contains("tcpSocket"));
    EXPECT_EQ(integer_in(probe, "timeoutSeconds"), 20);
  }
  EXPECT_EQ(integer_in(object_in(main, "startupProbe"), "periodSeconds"), 2);
  EXPECT_EQ(encode_json(main.at("livenessProbe")),
            R"({"httpGet":{"port":82},"terminationGracePeriodSeconds":120})");

  const std::string open = fmt::format("{}, dynamod.dev/engine-loopback: 'false'", kGatewayOn);
  const json::object kept = container_at(worker_pod_spec(graph_document(open, worker)), 0);
  EXPECT_THAT(texts_in(kept, "command"), ::testing::Contains("--host=::"));
  EXPECT_EQ(text_at(kept, "readinessProbe.httpGet.port"), "web");
}

TEST(InjectedAgent, AcceptsTheOperatorAndItsOwnGateway) {
  struct Row {
    std::string annotations;
    AgentAuthOptions auth;
    const char* callers;
  };

  const std::string gateway(kGatewayOn);
  const Row rows[] = {
      {gateway, {"ops/op"}, "true ops/op g-gateway"},
      {gateway + ", dynamod.dev/gateway-accounts: 'a,b'", {"ops/op"}, "true ops/op a,b"},
      {gateway, {}, "- - -"},
      {"dynamod.dev/agent: inject", {"ops/op"}, "true ops/op dynamod-gateway"}};
  for (const auto& [annotations, auth, callers] : rows) {
    const auto graph =
        typed_graph(graph_document(annotations, worker_yaml("command: [vllm, serve, m]")));
    const auto component = kube::from_json<kinds::DynamoComponentDeployment>(
        render_graph(graph, {}).components.at(0).object.object);
    const auto objects = render_component(component.value(), {.agent_auth = auth}).value();
    const json::object& pod = object_at(objects.front().object, "spec.template.spec");
    const json::object& agent = container_at(pod, 1);
    EXPECT_EQ(fmt::format("{} {} {}", variable_of(agent, "DYNAMOD_AGENT_AUTH"),
                          variable_of(agent, "DYNAMOD_OPERATOR_ACCOUNT"),
                          variable_of(agent, "DYNAMOD_GATEWAY_ACCOUNT")),
              callers)
        << annotations;
    // Users name this account in the Role for their Secrets.
    EXPECT_EQ(text_in(pod, "serviceAccountName"), "g-k8s-service-discovery");
  }
}

TEST(GatewayWorker, MayBeTheAgentItself) {
  const json::object pod =
      worker_pod_spec(graph_document(kGatewayOn, worker_yaml("args: [agent, --engine=mock]")));
  ASSERT_EQ(array_in(pod, "containers").size(), 1U);
  const json::object& main = container_at(pod, 0);
  EXPECT_THAT(texts_in(main, "args"), ::testing::ElementsAre("agent", "--engine=mock"));
  EXPECT_FALSE(main.contains("command"));
  EXPECT_EQ(variable_of(main, "DYNAMOD_AGENT_AUTH"), "true");
  EXPECT_EQ(variable_of(main, "DYNAMOD_VERSIONED_NAMES"), "true");
  EXPECT_EQ(text_at(main, "lifecycle.preStop.httpGet.path"), "/v1/drain?serve=120");
}

TEST(GatewayWorker, KeepsItsOwnHookAndSystemPort) {
  const std::string worker = worker_yaml(
      "command: [python3, -m, dynamo.vllm], env: [{name: DYN_SYSTEM_PORT, value: '8081'}], "
      "lifecycle: {preStop: {exec: {command: [mine]}}}");
  const json::object pod =
      worker_pod_spec(graph_document(kGatewayOn, fmt::format("{}, {}", kFrontendYaml, worker)));
  EXPECT_EQ(encode_json(object_at(container_at(pod, 0), "lifecycle.preStop")),
            R"({"exec":{"command":["mine"]}})");
  EXPECT_EQ(variable_of(container_at(pod, 0), "DYN_SYSTEM_PORT"), "8081");
  EXPECT_THAT(texts_in(container_at(pod, 1), "args"), ::testing::Contains("--engine-port=8081"));
}

TEST(InjectedAgent, WithoutAGatewayGetsOnlyTheStatedSlots) {
  const json::object pod = worker_pod_spec(graph_document(
      "dynamod.dev/agent: inject", worker_yaml("command: [vllm, serve, m, --max-loras=4]")));
  const json::object& agent = container_at(pod, 1);
  EXPECT_EQ(variable_of(agent, "DYNAMOD_BATCH_SLOTS"), "4");
  EXPECT_EQ(variable_of(agent, "DYNAMOD_HOST_SLOTS"), "-");
  EXPECT_EQ(variable_of(agent, "DYNAMOD_VERSIONED_NAMES"), "-");
  EXPECT_FALSE(agent.contains("lifecycle"));
  EXPECT_EQ(texts_in(container_at(pod, 0), "args").back(), "127.0.0.1");
}

TEST(InjectedAgent, GetsTheFlagsThatDecideWhatSlotsCostAndHold) {
  const auto shared = [](const std::string& command) {
    const std::string worker = worker_yaml(fmt::format("command: [{}]", command));
    const json::object pod =
        worker_pod_spec(graph_document(kGatewayOn, fmt::format("{}, {}", kFrontendYaml, worker)));
    return variable_of(container_at(pod, 1), "DYNAMOD_ENGINE_FLAGS");
  };
  EXPECT_EQ(shared("vllm, serve, m"), "-");
  EXPECT_EQ(shared("sglang, serve, m"), "-");
  EXPECT_EQ(shared("vllm, serve, m, --lora-target-modules, q_proj, o_proj, -tp=2"),
            "--tensor-parallel-size=2 --lora-target-modules q_proj o_proj");
  EXPECT_EQ(shared("python3, -m, dynamo.sglang"), "sglang");
  for (const char* command : {"vllm, serve, m, --config=a.yaml", "/start-vllm.sh", "/start-vllm"})
    EXPECT_EQ(shared(command), "--chat-template=custom") << command;
}

TEST(StockWorker, WaitsBeforeItStopsOnlyWithTheAnnotation) {
  const std::string worker = worker_yaml("command: [python3, -m, dynamo.vllm]");
  EXPECT_FALSE(
      container_at(worker_pod_spec(graph_document("a: b", worker)), 0).contains("lifecycle"));
  const json::object pod =
      worker_pod_spec(graph_document("dynamod.dev/drain-seconds: '20'", worker));
  EXPECT_EQ(encode_json(object_at(container_at(pod, 0), "lifecycle.preStop")),
            R"({"exec":{"command":["sleep","20"]}})");
  EXPECT_EQ(integer_in(pod, "terminationGracePeriodSeconds"), 80);
  EXPECT_THAT(admission_problems(graph_document("dynamod.dev/drain-seconds: 20s", worker)),
              ::testing::HasSubstr("must be a number from 0 to 3600"));
}

TEST(RenderGateway, KeepsTheKubeletFromExpandingAModelsName) {
  const GatewayPlan plan{.key = {"demo", "g-gateway"}, .base_models = {"a$(HOME)"}};
  EXPECT_EQ(string_at(render_gateway(plan, {}).front().object,
                      "spec.template.spec.containers[0].args[2]"),
            "--base-model=a$$(HOME)");
}

GatewayPlan gateway_plan_with(std::string_view annotations) {
  const json::value graph = graph_document(fmt::format("{}, {}", kGatewayOn, annotations),
                                           worker_yaml("command: [vllm, serve, m]"));
  return render_graph(typed_graph(graph), {}).gateway.value().value();
}

TEST(RenderGateway, AddsTheUsersFlagsInPlaceOfItsOwn) {
  for (const char* text :
       {"--base-model $(B)  --later=a --later b --access-log",
        R"j(["--base-model=$(B)", "--later", "a", "--later=b", "--access-log"])j"}) {
    const auto objects =
        render_gateway(gateway_plan_with(fmt::format("{}: '{}'", kGatewayArgs, text)), {});
    EXPECT_THAT(
        texts_in(container_at(object_at(objects[0].object, "spec.template.spec"), 0), "args"),
        ::testing::ElementsAre("gateway", "--namespace=demo", "--drain-limit=1800s",
                               ::testing::StartsWith("--agent-token-file="), "--base-model=$$(B)",
                               "--later=a", "--later=b", "--access-log"));
  }
}

TEST(RenderGateway, AdmissionWarnsOfAFolderThatTheGatewayRefuses) {
  const std::pair<const char*, const char*> rows[] = {
      {"--adapters-from a/=s3://b/a --adapters-from=b/=/mnt", nullptr},
      {"--adapters-from", "write NAME_PREFIX=URI"},
      {"--adapters-from=s3://loras/acme/", "write NAME_PREFIX=URI"},
      {"--adapters-from=acme=s3://loras/acme/", "end the name prefix with a separator"},
      {"--adapters-from=a/=loras", "the URI"},
      {"--adapters-from=a/=https://user:secret@host/x", "the URI"},
      {"--adapters-from=a/=/x --adapters-from=a/=/y", "only once"}};
  for (const auto& [flags, advice] : rows) {
    kube::AdmissionRequest request;
    request.ns = "demo";
    request.object = graph_document(fmt::format("{}, {}: '{}'", kGatewayOn, kGatewayArgs, flags),
                                    worker_yaml("command: [vllm, serve, m]"));
    std::vector<std::string> warnings = plan_admission(request, {}).verdict.warnings;
    std::erase_if(warnings, [](const std::string& one) { return !one.contains(kGatewayArgs); });
    ASSERT_EQ(warnings.size(), advice == nullptr ? 0U : 1U) << flags;
    if (advice == nullptr) continue;
    EXPECT_THAT(warnings.front(), ::testing::HasSubstr(advice));
    EXPECT_THAT(warnings.front(), ::testing::Not(::testing::HasSubstr("secret")));
  }
}

TEST(RenderGateway, FitsThePodAndTheServiceToTheFlags) {
  const auto objects = render_gateway(
      gateway_plan_with(
          "dynamod.dev/gateway-secrets: 'b, a.pem', dynamod.dev/gateway-args: --port=8443 "
          "--metrics-port=9000 --drain-delay=500ms --drain-limit=10m --body-memory-mib=1024 "
          "--tls-cert-file=/dynamod/secrets/a.pem/cert"),
      {});
  const std::pair<const char*, const char*> rows[] = {
      {"terminationGracePeriodSeconds", "611"},
      {"containers[0].ports[0].containerPort", "8443"},
      {"containers[0].ports[1].containerPort", "9000"},
      {"containers[0].resources.limits.memory", R"("2560Mi")"},
      {"containers[0].volumeMounts[0].mountPath", R"("/dynamod/secrets/a.pem")"},
      {"volumes[1]", R"({"name":"secret-1","secret":{"secretName":"b"}})"}};
  const json::value pod = object_at(objects[0].object, "spec.template.spec");
  for (const auto& [path, expected] : rows) EXPECT_EQ(encode_json(*find_json(pod, path)), expected);
  EXPECT_EQ(string_at(objects[1].object, "spec.ports[0].name"), "https");
}

TEST(RenderGateway, ReplacesPodsWhenFlagsOrSecretsChange) {
  const std::string plain = gateway_source(gateway_plan_with("a: b")).source;
  EXPECT_EQ(gateway_source(gateway_plan_with("dynamod.dev/gateway-args: ' '")).source, plain);
  EXPECT_NE(gateway_source(gateway_plan_with("dynamod.dev/gateway-args: --access-log")).source,
            plain);
  EXPECT_NE(gateway_source(gateway_plan_with("dynamod.dev/gateway-secrets: a")).source, plain);
}

TEST(GatewayWorker, IsWarnedOfAdaptersThatOnlyItsEngineKnows) {
  const std::pair<const char*, const char*> rows[] = {
      {"vllm, serve, m, --lora-modules, a=/a, b=/b", "--lora-modules"},
      {"sh, -c, 'vllm serve m --lora_modules=a=/a'", "--lora-modules"},
      {"sglang, serve, m, --lora-path, a=/a", "--lora-paths"},
      {"python3, -m, dynamo.sglang, --lora-paths, a=/a", "--lora-paths"}};
  for (const auto& [command, flag] : rows) {
    const std::string worker = worker_yaml(fmt::format("command: [{}]", command));
    const auto warns = [&](std::string_view annotation) {
      const RenderedGraph graph = render_graph(typed_graph(graph_document(annotation, worker)), {});
      return std::ranges::any_of(graph.components.at(0).additions, [&](const Addition& addition) {
        return addition.is_warning && addition.message.contains(flag);
      });
    };
    EXPECT_TRUE(warns(kGatewayOn)) << command;
    EXPECT_FALSE(warns("dynamod.dev/agent: inject")) << command;
  }
}

TEST(GatewayWorker, KeepsAllItsServedNames) {
  for (const char* last : {"b", "$(UNKNOWN)"}) {
    const json::object pod = worker_pod_spec(graph_document(
        kGatewayOn,
        worker_yaml(fmt::format("command: [vllm, serve, m, --served-model-name, a, {}]", last))));
    const std::string words = fmt::format("{} --", fmt::join(words_of(container_at(pod, 0)), " "));
    EXPECT_THAT(words, ::testing::HasSubstr(fmt::format("--served-model-name a {} --", last)));
    EXPECT_THAT(words, ::testing::HasSubstr("--enable-lora"));
    EXPECT_THAT(texts_in(container_at(pod, 1), "args"), ::testing::Contains("--base-model=m"));
  }
}

TEST(PlanGateway, SendsTracesOnlyWithTheAnnotation) {
  const auto variables = [](std::string_view annotation) {
    json::value graph = graph_document(fmt::format("{}, {}", kGatewayOn, annotation),
                                       worker_yaml("command: [vllm, serve, m]"));
    make_object(graph.get_object(), "spec")["env"] =
        decode_yaml(
            "[{name: OTEL_TRACES_SAMPLER, value: always_on}, "
            "{name: OTEL_EXPORTER_OTLP_TRACES_ENDPOINT, value: 'grpc://engines'}]")
            .value();
    std::string text;
    for (const Wanted& object : all_objects(typed_graph(graph))) {
      if (object.type != kDeployments) continue;
      const json::object& ours =
          array_at(object.object, "spec.template.spec.containers").back().as_object();
      for (const char* name : {"OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT",
                               "OTEL_TRACES_SAMPLER"})
        text += variable_of(ours, name) + " ";
    }
    return text;
  };
  EXPECT_EQ(variables("a: b"), "- - - - - - ");
  EXPECT_EQ(variables("dynamod.dev/traces-endpoint: 'http://c:4318'"),
            "http://c:4318 - always_on http://c:4318 - always_on ");
}

}  // namespace
}  // namespace dynamod::controllers::graph
