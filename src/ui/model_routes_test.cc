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

// The peers, or the error.
std::string planned(const std::string& word, const std::vector<kube::Pod>& workers,
                    const std::vector<kube::Pod>& frontends = {}) {
  const auto all = models();
  const auto routes = plan_routes(name_model(word, all), workers, frontends);
  if (!routes) return routes.error().message;
  std::string text = routes->model + ":";
  for (const Url& peer : routes->peers) text += " " + join_host_port(peer.host, peer.port);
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
  const auto all = models();
  const std::vector<kube::Pod> gateways{
      pod("other", "g", "{name: g, args: [gateway, --base-model=c]}"),
      pod("tls", "g", "{name: g, args: [gateway, --tls-cert-file=/c]}"),
      pod("starting", "g", "{name: g, args: [gateway]}", "False"),
      pod("namesake", "g", "{name: main, args: [serve]}"),
      pod("both", "g", "{name: g, args: [gateway, --base-model=c, --base-model=b]}"),
      pod("all", "", "{name: g, args: [gateway]}")};
  const auto routes = gateway_routes(name_model("pirate", all), gateways);
  ASSERT_TRUE(routes);
  ASSERT_EQ(routes->peers.size(), 2U);
  EXPECT_EQ(routes->peers[0].origin(), "http://both:8000");
  EXPECT_EQ(routes->peers[1].host, "all");
  EXPECT_FALSE(gateway_routes(name_model("pirate", all), {gateways[0]}));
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
    EXPECT_EQ(planned("pirate", workers), fmt::format("pirate: w1:{}", port));
    EXPECT_EQ(planned("b", workers), fmt::format("b: w0:{0} w1:{0}", port));
  }
}

TEST(PlanRoutes, AsksAnEngineThatHoldsThePreviousVersion) {
  auto all = models();
  all[0].status.endpoints = {{.pod_name = "w0", .reason = "SourceNotFound", .source = "s3://b/v1"}};
  const kube::Pod worker = pod("w0", "", "{name: a, args: [agent, --engine=vllm]}");
  EXPECT_EQ(plan_routes(name_model("pirate", all), {worker}, {}).value().peers.at(0).host, "w0");
}

TEST(PlanRoutes, FindsAnAgentThatIsANativeSidecar) {
  kube::Pod worker = pod("w1", "");
  worker.spec.init_containers.push_back({.name = "a", .args = {"agent", "--engine=sglang"}});
  EXPECT_EQ(planned("pirate", {worker}), "pirate: w1:30000");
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
