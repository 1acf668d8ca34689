// Which pod is asked for which name.
#include "ui/model_routes.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/yaml.h"

namespace dynamod::ui {
namespace {

using ::testing::HasSubstr;

template <class T>
T from_yaml(const std::string& yaml) {
  std::vector<kube::Problem> ignored;
  return kube::from_json<T>(decode_yaml(yaml).value(), ignored);
}

kube::Pod pod(const char* name, const char* graph, const char* container = "{name: main}",
              const char* ready = "True") {
  return from_yaml<kube::Pod>(fmt::format(
      R"({{metadata: {{name: {}, labels: {{nvidia.com/dynamo-graph-deployment-name: '{}'}}}},
          spec: {{containers: [{}]}}, status: {{conditions: [{{type: Ready, status: '{}'}}]}}}})",
      name, graph, container, ready));
}

std::vector<kinds::DynamoModel> models() {
  return {from_yaml<kinds::DynamoModel>(R"(
            {metadata: {name: object}, spec: {modelName: pirate, baseModelName: b, modelType: lora},
             status: {endpoints: [{podName: w0, ready: false}, {podName: w1, ready: true}],
                      conditions: [{type: EndpointsReady, status: 'False', message: '1 of 2'}]}})"),
          from_yaml<kinds::DynamoModel>(
              "{metadata: {name: pirate}, spec: {modelName: tracked, baseModelName: c}}")};
}

std::vector<kube::Pod> of_base(std::vector<kube::Pod> workers) {
  for (kube::Pod& worker : workers) {
    worker.metadata.labels[std::string(kinds::kBaseModelHashLabel)] = lora::base_model_hash("b");
    worker.metadata.annotations[std::string(kinds::kBaseModelAnnotation)] = "b";
  }
  return workers;
}

// The name at the first peer and the peers, or the error.
std::string planned(const std::string& word, const std::vector<kube::Pod>& workers,
                    const std::vector<kube::Pod>& frontends = {},
                    const std::vector<kube::Pod>& gateways = {}) {
  const auto all = models();
  const ServingPods pods{gateways, frontends, of_base(workers)};
  const auto routes = plan_routes(name_served_model(word, all, pods), pods);
  if (!routes) return routes.error().message;
  std::string text = routes->peers.front().model + ":";
  for (const Peer& peer : routes->peers) text += " " + join_host_port(peer.url.host, peer.url.port);
  return text;
}

TEST(NameModel, PrefersTheNameThatClientsSend) {
  const auto all = models();
  const std::array<const char*, 3> rows[] = {{"pirate", "pirate", "b"},
                                             {"object", "pirate", "b"},
                                             {"tracked", "c", "c"},
                                             {"org/base", "org/base", "org/base"}};
  for (const auto& [word, name, base] : rows) {
    EXPECT_EQ(name_model(word, all).name, name) << word;
    EXPECT_EQ(name_model(word, all).base, base) << word;
  }
}

TEST(GatewayRoutes, TakesTheReadyGatewaysOfTheBaseModel) {
  const std::vector<kube::Pod> gateways{
      pod("other", "g", "{name: g, args: [gateway, --base-model=c]}"),
      pod("tls", "g", "{name: g, args: [gateway, --tls-cert-file=/c]}"),
      pod("starting", "g", "{name: g, args: [gateway]}", "False"),
      pod("namesake", "g", "{name: main, args: [serve]}"),
      pod("both", "g", "{name: g, args: [gateway, --base-model=c, --base-model=b]}"),
      pod("all", "", "{name: g, args: [gateway]}")};
  EXPECT_EQ(planned("pirate", {}, {}, gateways), "pirate: both:8000 all:8000");
  EXPECT_THAT(planned("pirate", {}, {}, {gateways[0]}), HasSubstr("no pod serves"));
  EXPECT_EQ(planned("alias", {}, {}, {gateways[0]}), "alias: other:8000");
}

TEST(PlanRoutes, UsesTheNameThatThePeerKnows) {
  const auto worker = [](const char* engine, const char* main) {
    const auto containers = fmt::format(
        "{{name: proxy, image: p, args: [run, --model=p]}}, "
        "{{name: m, {}}}, {{name: a, args: [agent, --engine={}]}}",
        main, engine);
    return pod("w1", "g", containers.c_str());
  };
  const std::array<const char*, 4> rows[] = {
      {"sglang", "image: sglang, args: [--model-path, b]", "pirate", "b:pirate: w1:30000"},
      {"sglang", "image: sglang, args: [--model-path, b]", "b:pirate", "b:pirate: w1:30000"},
      {"sglang", "command: [sglang, serve, --served-model-name=s]", "object", "s:pirate: w1:30000"},
      {"sglang", "image: sglang, args: [--model-path, 's3://b']", "pirate", "s3:pirate: w1:30000"},
      {"vllm", "command: [vllm, serve, /models/b]", "b", "/models/b: w1:8000"},
      {"vllm", "command: [vllm, serve, /models/b]", "pirate", "pirate: w1:8000"},
      {"vllm", "command: [vllm, serve, b, --served-model-name, s, t]", "b", "s: w1:8000"},
      {"vllm", "command: [vllm, serve, b, --served-model-name, s, t]", "t", "t: w1:8000"},
      {"vllm", "command: [sh, -c, 'vllm serve b --served-model-name s']", "s", "s: w1:8000"},
      {"vllm", "command: [vllm, serve, /models/b, --config, c.yaml]", "b", "b: w1:8000"},
      {"vllm", "command: [./start.sh]", "b", "b: w1:8000"}};
  for (const auto& [engine, main, word, expected] : rows)
    EXPECT_EQ(planned(word, {worker(engine, main)}), expected) << main;

  const kube::Pod gateway = pod("g", "g", "{name: g, args: [gateway, --base-model=b]}");
  const kube::Pod named = worker("sglang", "command: [sglang, serve, --served-model-name=s]");
  EXPECT_EQ(planned("pirate", {named}, {}, {gateway}), "pirate: g:8000");
  EXPECT_EQ(planned("s", {named}, {}, {gateway}), "s: g:8000");
  const kube::Pod dynamo =
      pod("w1", "g", "{name: m, command: [python3, -m, dynamo.sglang, --served-model-name=s]}");
  EXPECT_EQ(planned("b", {dynamo}, {pod("f", "g")}), "s: f:8000");
  EXPECT_EQ(planned("pirate", {dynamo}, {pod("f", "g")}), "pirate: f:8000");
}

TEST(ClientAddress, NamesTheServiceAndWhatWorksThere) {
  kube::Pod worker = pod("w1", "g",
                         "{name: m, image: sglang, args: [--model-path, b], ports: [{name: api, "
                         "containerPort: 30000}]}, {name: a, args: [agent, --engine=sglang]}");
  worker.metadata.ns = "n";
  worker.status.pod_ip = "10.0.0.1";
  ServingPods pods{.workers = of_base({worker})};
  EXPECT_EQ(client_address("b", pods, {}).value().url, "http://10.0.0.1:30000/v1");
  const auto service = from_yaml<kube::Service>(R"({metadata: {name: s}, spec: {
      selector: {nvidia.com/dynamo-graph-deployment-name: g},
      ports: [{port: 90, targetPort: 9090}, {port: 80, targetPort: api}]}})");
  const ClientAddress direct = client_address("b", pods, {service}).value();
  EXPECT_EQ(direct.url, "http://s.n.svc:80/v1");
  EXPECT_EQ(direct.name_of_adapter("pirate"), "b:pirate");

  pods.gateways = {pod("tls", "", "{name: g, args: [gateway, --tls-cert-file=/c]}")};
  pods.gateways[0].status.pod_ip = "10.0.0.2";
  const ClientAddress behind = client_address("b", pods, {service}).value();
  EXPECT_EQ(behind.url, "https://10.0.0.2:8000/v1");
  EXPECT_EQ(behind.name_of_adapter("pirate"), "pirate");
}

TEST(PlanRoutes, TakesTheReadyFrontendsOfTheWorkersGraph) {
  const std::vector<kube::Pod> frontends = {
      pod("other", "h"), pod("starting", "g", "{name: main}", "False"),
      pod("f", "g", "{name: main, ports: [{name: http, containerPort: 8123}]}")};
  EXPECT_EQ(planned("pirate", {pod("w1", "g")}, frontends), "pirate: f:8123");
  EXPECT_EQ(planned("undeclared", {}, frontends), "undeclared: other:8000 f:8123");
}

TEST(PlanRoutes, AsksAPlainEngineThatHoldsTheAdapter) {
  const std::pair<const char*, int> rows[] = {
      {"[agent, --engine=vllm]", 8000},
      {"[agent, --engine, sglang]", 30000},
      {"[agent, --engine=vllm, --engine-port=8001]", 8001},
      {"[agent, --engine=vllm, '--engine-url=http://127.0.0.1:81']", 81},
      {"[agent, --engine=mock]", 9090}};
  for (const auto& [args, port] : rows) {
    const std::string agent = fmt::format("{{name: a, args: {}}}", args);
    const std::vector<kube::Pod> workers = {pod("w0", "", agent.c_str()),
                                            pod("w1", "", agent.c_str())};
    const char* prefix = port == 30000 ? "b:" : "";
    EXPECT_EQ(planned("pirate", workers), fmt::format("{}pirate: w1:{}", prefix, port));
    EXPECT_EQ(planned("b", workers), fmt::format("b: w0:{0} w1:{0}", port));
  }
}

TEST(PlanRoutes, AsksAnEngineThatHoldsThePreviousVersion) {
  auto all = models();
  all[0].status.endpoints = {{.pod_name = "w0", .reason = "SourceNotFound", .source = "s3://b/v1"}};
  const kube::Pod worker = pod("w0", "", "{name: a, args: [agent, --engine=vllm]}");
  const auto routes = plan_routes(name_model("pirate", all), {.workers = of_base({worker})});
  EXPECT_EQ(routes.value().peers.at(0).url.host, "w0");
}

TEST(PlanRoutes, FindsAnAgentThatIsANativeSidecar) {
  kube::Pod worker = pod("w1", "");
  worker.spec.init_containers.push_back({.name = "a", .args = {"agent", "--engine=sglang"}});
  EXPECT_EQ(planned("pirate", {worker}), "b:pirate: w1:30000");
}

TEST(PlanRoutes, LeavesAnAgentThatRequiresTokensToItsGateway) {
  kube::Pod worker = pod("w1", "",
                         "{name: a, args: [agent, --engine=vllm], "
                         "env: [{name: DYNAMOD_AGENT_AUTH, value: 'true'}]}");
  EXPECT_EQ(planned("pirate", {worker}), "pirate: w1:8000");
  worker.metadata.annotations["dynamod.dev/gateway"] = "true";
  EXPECT_THAT(planned("pirate", {worker}), HasSubstr("its workers serve only a gateway"));
}

TEST(PlanRoutes, SaysWhyThereIsNoPodToAsk) {
  const kube::Pod starting = pod("p", "g", "{name: main}", "False");
  EXPECT_THAT(planned("x", {}), HasSubstr("no pod serves base model x. `dynamod list"));
  EXPECT_THAT(planned("b", {starting}), HasSubstr("worker p is not ready"));
  EXPECT_THAT(planned("b", {pod("w0", "g")}, {starting}), HasSubstr("frontend p is not ready"));
  EXPECT_THAT(planned("b", {pod("w0", "g")}), HasSubstr("have no frontend"));
  EXPECT_EQ(planned("pirate", {pod("w0", "", "{name: a, args: [agent, --engine=vllm]}")}),
            "no worker has loaded it. DynamoModel object says: 1 of 2");
}

}  // namespace
}  // namespace dynamod::ui
