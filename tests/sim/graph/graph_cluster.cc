#include "sim/graph/graph_cluster.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"
#include "base/system/clock.h"
#include "http/message.h"
#include "sim/gateway/cluster.h"
#include "sim/gateway/environment.h"
#include "sim/gateway/gateway_process.h"
#include "sim/gateway/source.h"
#include "sim/gateway/traffic.h"
#include "sim/graph/deployments.h"
#include "sim/graph/idle_rules.h"
#include "sim/pod_reporter.h"
#include "testing/scripted_api.h"
#include "testing/scripted_store.h"
#include "testing/sim_net.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr const char* kGraphName = "graph";
constexpr const char* kGraphsResource = "dynamographdeployments";
constexpr std::size_t kGatewayReplicas = 2;

ClusterOptions graph_cluster_options(std::uint64_t seed) {
  constexpr std::array kFleets = {Fleet::kAggregated, Fleet::kPlain, Fleet::kDisaggregated};
  const std::string_view test = ::testing::UnitTest::GetInstance()->current_test_info()->name();
  return {.operators = 0,
          .gateways = 0,
          .workers = 0,
          .slots = {.host = 16, .batch = 8},
          .cache_eviction_percent = 0,
          .is_strict = seed % 2 == 0,
          .fleet = kFleets.at((seed + test.find('/')) % kFleets.size()),
          .has_graph = true};
}

std::vector<testing::ScriptedType> graph_types() {
  return {{"nvidia.com", "v1beta1", kGraphsResource, "DynamoGraphDeployment"},
          {"nvidia.com", "v1beta1", "dynamocomponentdeployments", "DynamoComponentDeployment"},
          {"nvidia.com", "v1beta1", "dynamographdeploymentscalingadapters",
           "DynamoGraphDeploymentScalingAdapter"},
          {"apps", "v1", "deployments", "Deployment"},
          {"", "v1", "serviceaccounts", "ServiceAccount"},
          {"networking.k8s.io", "v1", "ingresses", "Ingress"},
          {"networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy"},
          {"policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget"},
          {"rbac.authorization.k8s.io", "v1", "roles", "Role"},
          {"rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding"}};
}

std::vector<std::string> worker_roles(Fleet fleet) {
  if (fleet == Fleet::kDisaggregated) return {"prefill", "decode"};
  return {"worker"};
}

json::object graph_component(Fleet fleet, const std::string& type, int replicas, int edits) {
  json::object main{{"name", "main"}, {"image", "vllm/vllm-openai:v0.31.0"}};
  if (fleet != Fleet::kPlain) {
    main["image"] = "nvcr.io/nvidia/ai-dynamo/vllm-runtime:1.6.1";
    main["command"] =
        json::array{"python3", "-m", type == "frontend" ? "dynamo.frontend" : "dynamo.vllm"};
  }
  json::object component{{"name", type}, {"type", type}, {"replicas", replicas}};
  if (type != "frontend") {
    json::array args{"--model", kBaseModel, "--max-cpu-loras", "16", "--max-loras", "8"};
    if (type != "worker") args.insert(args.end(), {"--disaggregation-mode", type});
    main["args"] = std::move(args);
    const json::object variable{{"name", "EDITS"}, {"value", std::to_string(edits)}};
    main["env"] = json::array(1, json::value(variable));
    component["modelRef"] = json::object{{"name", kBaseModel}};
  }
  const json::object spec{{"containers", json::array(1, json::value(main))}};
  component["podTemplate"] = json::object{{"spec", spec}};
  return component;
}

bool is_current_and_ready(const json::value& document) {
  const json::object& object = document.get_object();
  return condition_field(document, "Ready", "status") == "True" &&
         integer_in(object_in(object, "status"), "observedGeneration") ==
             integer_in(object_in(object, "metadata"), "generation");
}

}  // namespace

GraphTest::GraphTest()
    : ClusterTest(graph_cluster_options(GetParam())),
      connections(environment.loop.executor(), environment.loop, environment.pipes, {}),
      deployments(environment, kubelets, gateways),
      rules(environment) {
  // That check takes every wait of 30 s for trouble, and knows nothing of graphs.
  environment.loop.await(status.stop());
  traffic.use(connections);
  for (testing::ScriptedType& type : graph_types()) environment.api.serve(std::move(type));
  environment.api.on_write = [this, usual = environment.api.on_write](const auto& write) {
    usual(write);
    observe(write);
  };
  annotations_ = {{"dynamod.dev/gateway", "true"},
                  {"dynamod.dev/gateway-replicas", std::to_string(kGatewayReplicas)},
                  {"dynamod.dev/gateway-api-keys-secret", "keys"},
                  {"dynamod.dev/gateway-args",
                   fmt::format("--adapters-from={}={}", kFolderPrefix, kFolderUri)}};
  if (environment.options.has_frontend()) annotations_["dynamod.dev/versioned-names"] = "true";
}

void GraphTest::SetUp() {
  start_operator();
  apply_graph();
  ASSERT_TRUE(serves(1min));
}

void GraphTest::TearDown() {
  environment.loop.await(deployments.stop());
  ClusterTest::TearDown();
  environment.loop.await(connections.stop());
  environment.api.on_write = nullptr;
  if (HasFailure())
    std::cerr << encode_json(object_in(stored_graph().get_object(), "status")) << "\n";
}

void GraphTest::observe(const testing::ScriptedApi::Write& write) {
  const std::string& what = write.verb_and_resource;
  rules.check(write);
  if (what.ends_with(" deployments")) deployments.observe(write.object);
  if (what.contains("deployments") && writes_until_kill_ > 0 && --writes_until_kill_ == 0)
    is_kill_due_ = true;
}

void GraphTest::pass(Duration duration) {
  const SteadyTime end = now() + duration;
  bool has_ended = false;
  (void)environment.loop.at(end, [&has_ended] { has_ended = true; });
  while (!has_ended) {
    environment.loop.step();
    if (std::exchange(is_kill_due_, false)) restart_operator();
  }
}

bool GraphTest::eventually(const std::function<bool()>& is_done, Duration limit) {
  const SteadyTime end = now() + limit;
  while (!is_done()) {
    if (now() >= end || !environment.violations().empty()) return false;
    pass(250ms);
  }
  return true;
}

void GraphTest::apply_graph() {
  const Fleet fleet = environment.options.fleet;
  json::array components;
  for (const std::string& role : worker_roles(fleet))
    components.emplace_back(graph_component(fleet, role, replicas_, edits_));
  if (fleet != Fleet::kPlain) components.emplace_back(graph_component(fleet, "frontend", 1, 0));
  const json::object metadata{
      {"namespace", kNamespace}, {"name", kGraphName}, {"annotations", annotations_}};
  rules.note_graph(
      environment.api.put(json::object{{"apiVersion", "nvidia.com/v1beta1"},
                                       {"kind", "DynamoGraphDeployment"},
                                       {"metadata", metadata},
                                       {"spec", json::object{{"components", components}}}}));
}

void GraphTest::annotate_graph(std::string_view key, const std::string& value) {
  environment.note(fmt::format("annotate the graph with {}={}", key, value));
  annotations_[key] = value.empty() ? json::value() : json::value(value);
  rules.graph_stays_ready = false;
  apply_graph();
}

void GraphTest::scale_workers(int count) {
  environment.note(fmt::format("scale the workers to {}", count));
  replicas_ = count;
  apply_graph();
}

void GraphTest::edit_workers() {
  environment.note("edit the workers");
  ++edits_;
  rules.graph_stays_ready = rules.models_stay_ready = false;
  rules.allow_wake();
  apply_graph();
}

json::value GraphTest::stored_graph() const {
  return environment.api.find(kGraphsResource, kNamespace, kGraphName).value();
}

std::string GraphTest::idle_condition() const {
  const json::value graph = stored_graph();
  return condition_field(graph, "Idle", "status") + " " + condition_field(graph, "Idle", "reason");
}

bool GraphTest::is_serving() {
  const auto are_ready = [](const std::vector<GraphPod*>& pods, std::size_t count) {
    return pods.size() == count && std::ranges::all_of(pods, &GraphPod::is_ready);
  };
  const std::size_t workers =
      worker_roles(environment.options.fleet).size() * static_cast<std::size_t>(replicas_);
  return rules.is_awake() && are_ready(deployments.worker_pods(), workers) &&
         are_ready(deployments.gateway_pods(), kGatewayReplicas) &&
         is_current_and_ready(stored_graph()) &&
         std::ranges::all_of(objects_of(), is_current_and_ready);
}

bool GraphTest::is_asleep() {
  return rules.is_idle() && deployments.worker_pods().empty() &&
         std::ranges::all_of(kubelets.pods(), [](const auto& pod) { return pod->is_gone; }) &&
         idle_condition() == "True Idle" && is_current_and_ready(stored_graph());
}

::testing::AssertionResult GraphTest::reaches(const std::function<bool()>& is_done,
                                              Duration limit) {
  if (!eventually(is_done, limit)) {
    auto failure = ::testing::AssertionFailure() << "Idle is " << idle_condition();
    for (const json::value& model : objects_of()) {
      if (!is_current_and_ready(model)) failure << "\n" << encode_json(model);
    }
    return failure;
  }
  rules.graph_stays_ready = rules.models_stay_ready = true;
  return ::testing::AssertionSuccess();
}

::testing::AssertionResult GraphTest::serves(Duration limit) {
  return reaches([this] { return is_serving(); }, limit);
}

::testing::AssertionResult GraphTest::sleeps(Duration limit) {
  return reaches([this] { return is_asleep(); }, limit);
}

GatewayProcess& GraphTest::any_gateway() {
  std::vector<GatewayProcess*> ready;
  const auto has_one = [&] {
    for (const GraphPod* pod : deployments.gateway_pods()) {
      if (pod->is_ready() && pod->gateway->is_ready()) ready.push_back(pod->gateway);
    }
    return !ready.empty();
  };
  if (!eventually(has_one, kControlPlaneRecovery)) return *gateways.back();
  return *ready[environment.below(ready.size())];
}

void GraphTest::send(const std::string& name, Duration start_wait) {
  GatewayProcess& gateway = any_gateway();
  environment.note(fmt::format("a request for {} goes to {}", name, gateway.name()));
  traffic.send(gateway,
               {.model = name, .is_streamed = environment.chance(50), .start_wait = start_wait});
}

std::vector<std::string> GraphTest::finish_requests() {
  const auto have_ended = [this] {
    return std::ranges::all_of(environment.requests,
                               [](const SeenRequest& one) { return one.ended.has_value(); });
  };
  pass(1ms);
  (void)eventually(have_ended, 1h);
  return traffic.take_failures();
}

std::string GraphTest::ask(const std::string& name) {
  return traffic.ask(any_gateway(), name);
}

PlainReply GraphTest::call(const std::string& path, const std::string& key,
                           const std::string& model) {
  http::Request request{.method = model.empty() ? "GET" : "POST", .target = path};
  if (!key.empty()) request.headers.set("x-api-key", key);
  if (!model.empty())
    request.body = http::text_body(encode_json(json::object{{"model", model}, {"prompt", "Hi"}}));
  const Url gateway = url_of(any_gateway().address());
  Result<http::Response> response =
      environment.loop.await(environment.net.send(gateway, std::move(request), {}));
  if (!response) return {.body = response.error().message};
  const Result<std::string> body =
      environment.loop.await(http::read_all(std::move(response->body), SIZE_MAX));
  return {response->status, body.value_or("")};
}

std::vector<json::value> GraphTest::objects_of(const std::string& name) const {
  std::vector<json::value> objects = environment.api.all("dynamomodels");
  std::erase_if(objects, [&](const json::value& object) {
    return !name.empty() && string_at(object, "spec.modelName") != name;
  });
  return objects;
}

void GraphTest::restart_operator() {
  environment.note("kill " + operators.back()->name());
  operators.back()->kill();
  start_operator();
}

void GraphTest::begin_api_outage() {
  stop_api_server();
  deployments.is_paused = true;
}

void GraphTest::end_api_outage() {
  environment.note("the API server is back");
  environment.api.set_stopped(false);
  for (const auto& gateway : gateways) gateway->note_outage_end();
  deployments.is_paused = false;
}

void GraphTest::hide_gateway(const GraphPod& pod) {
  using enum testing::SimFault::Kind;
  constexpr std::array kFaults = {kRefuse, kBlackhole, kHang, kNotHttp};
  environment.note("the operator cannot reach " + pod.name);
  environment.net.set_fault(pod.metrics_address(),
                            {.kind = kFaults.at(environment.below(kFaults.size()))});
  rules.gateway_unreachable_since = now();
}

void GraphTest::reveal_gateway(const GraphPod& pod) {
  environment.note("the operator can reach " + pod.name);
  environment.net.set_fault(pod.metrics_address(), {});
  rules.gateway_unreachable_since.reset();
  rules.allow_wake();
}

}  // namespace dynamod::sim
