#include "sim/graph/deployments.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/async.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"
#include "base/system/clock.h"
#include "base/text/duration.h"
#include "gateway/options.h"
#include "gateway/publishing/sources.h"
#include "http/handler.h"
#include "http/message.h"
#include "kinds/model/folder.h"
#include "kinds/names.h"
#include "protocol/worker/frontend_api.h"
#include "sim/gateway/environment.h"
#include "sim/gateway/gateway_process.h"
#include "sim/gateway/kubelets.h"
#include "sim/gateway/traffic.h"
#include "sim/gateway/worker_pod.h"
#include "sim/pod_reporter.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr Duration kGatewayDrainDelay = 5s;
constexpr Duration kGatewayDrainLimit = 30min;

const json::object& first_container(const json::object& pod_template) {
  return array_at(pod_template, "spec.containers").front().get_object();
}

// Reads the flags and variables that change what a simulated gateway does.
gateway::GatewayOptions rendered_gateway_options(const json::object& container) {
  gateway::GatewayOptions options{.name_space = kNamespace};
  for (const std::string& flag : texts_in(container, "args")) {
    const std::string value = flag.substr(flag.find('=') + 1);
    if (flag.starts_with("--base-model=")) options.base_models.push_back(value);
    if (flag.starts_with("--frontend-url=")) options.frontend = url_of(kFrontendAddress);
    if (flag.starts_with("--adapters-from="))
      options.folders.push_back(kinds::parse_folder(value).value());
    if (flag.starts_with("--publish-from="))
      options.publish.sources.push_back(gateway::parse_publish_source(value).value());
    if (flag.starts_with("--publish-expiry="))
      options.publish.expiry = parse_duration(value).value();
  }
  for (const json::value& variable : array_in(container, "env")) {
    const std::string name = string_at(variable, "name");
    if (name == "DYNAMOD_GRAPH") options.graph = string_at(variable, "value");
    if (name == "DYNAMOD_WATCH_IDLING") options.watches_idling = true;
  }
  return options;
}

json::object pending_status(Obstacle obstacle) {
  json::object status{{"phase", "Pending"}, {"conditions", json::array()}};
  if (obstacle == Obstacle::kNoGpu) {
    const json::object unscheduled{
        {"type", "PodScheduled"},
        {"status", "False"},
        {"reason", "Unschedulable"},
        {"message", "0/1 nodes are available: 1 Insufficient nvidia.com/gpu."}};
    status["conditions"] = json::array(1, json::value(unscheduled));
  } else if (obstacle == Obstacle::kNoImage) {
    const json::object state{{"waiting", json::object{{"reason", "ImagePullBackOff"}}}};
    const json::object main{{"name", "main"}, {"ready", false}, {"state", state}};
    status["containerStatuses"] = json::array(1, json::value(main));
  }
  return status;
}

}  // namespace

Deployments::Deployments(Environment& environment, Kubelets& kubelets, Gateways& gateways)
    : environment_(environment),
      kubelets_(kubelets),
      gateways_(gateways),
      frontend_pages_(kubelets),
      tasks_(environment.loop.executor()) {
  tasks_.spawn("run the Deployments", run());
}

void Deployments::observe(const json::value& document) {
  const json::object& object = document.get_object();
  Deployment& deployment = deployments_[string_at(document, "metadata.name")];
  deployment.generation = integer_in(object_in(object, "metadata"), "generation");
  deployment.replicas =
      static_cast<std::size_t>(integer_in(object_in(object, "spec"), "replicas", 1));
  if (equal_json(deployment.pod_template, object_at(object, "spec.template"))) return;
  deployment.pod_template = object_at(object, "spec.template");
  ++deployment.revision;
}

Async<> Deployments::run() {
  for (;;) {
    co_await environment_.loop.sleep_for(environment_.between(10ms, 400ms));
    if (is_paused) continue;
    for (auto& [name, deployment] : deployments_) {
      for (GraphPod* pod : pods_of(name)) advance(*pod);
      scale(name, deployment);
      write_status(name, deployment);
    }
  }
}

std::vector<GraphPod*> Deployments::pods_of(const std::string& deployment) {
  std::vector<GraphPod*> found;
  for (GraphPod& pod : pods_) {
    if (!pod.is_deleted && pod.deployment == deployment) found.push_back(&pod);
  }
  return found;
}

std::vector<GraphPod*> Deployments::worker_pods() {
  std::vector<GraphPod*> found;
  for (GraphPod& pod : pods_) {
    if (!pod.is_deleted && pod.is_worker()) found.push_back(&pod);
  }
  return found;
}

std::vector<GraphPod*> Deployments::gateway_pods() {
  std::vector<GraphPod*> found;
  for (GraphPod& pod : pods_) {
    if (!pod.is_deleted && pod.gateway != nullptr) found.push_back(&pod);
  }
  return found;
}

// A rolling update has a surge of one pod, and none unavailable.
void Deployments::scale(const std::string& name, const Deployment& deployment) {
  std::vector<GraphPod*> pods = pods_of(name);
  const auto is_current = [&](const GraphPod* pod) { return pod->revision == deployment.revision; };
  std::ranges::sort(pods, {}, [&](const GraphPod* pod) {
    return std::tuple(is_current(pod), pod->is_ready(), pod->name);
  });
  auto current = static_cast<std::size_t>(std::ranges::count_if(pods, is_current));
  auto ready = static_cast<std::size_t>(std::ranges::count_if(pods, &GraphPod::is_ready));
  std::size_t total = pods.size();
  for (GraphPod* pod : pods) {
    const bool is_surplus = is_current(pod) ? current > deployment.replicas
                                            : !pod->is_ready() || ready > deployment.replicas;
    if (!is_surplus) continue;
    if (is_current(pod)) --current;
    if (pod->is_ready()) --ready;
    --total;
    delete_pod(*pod);
  }
  for (; current < deployment.replicas && total <= deployment.replicas; ++current, ++total)
    create_pod(name, deployment);
}

void Deployments::write_status(const std::string& name, Deployment& deployment) {
  const std::vector<GraphPod*> pods = pods_of(name);
  const auto ready = std::ranges::count_if(pods, &GraphPod::is_ready);
  const json::object available{
      {"type", "Available"},
      {"status", std::cmp_greater_equal(ready, deployment.replicas) ? "True" : "False"}};
  json::object status{
      {"observedGeneration", deployment.generation},
      {"replicas", pods.size()},
      {"updatedReplicas", std::ranges::count(pods, deployment.revision, &GraphPod::revision)},
      {"readyReplicas", ready},
      {"availableReplicas", ready},
      {"conditions", json::array(1, json::value(available))}};
  if (status == deployment.status) return;
  environment_.api.patch("deployments", kNamespace, name, json::object{{"status", status}});
  deployment.status = std::move(status);
}

void Deployments::create_pod(const std::string& name, const Deployment& deployment) {
  json::object metadata = object_in(deployment.pod_template, "metadata");
  const std::string type(text_in(object_in(metadata, "labels"), kinds::kComponentTypeLabel));
  GraphPod& pod = pods_.emplace_back(fmt::format("{}-{}", name, pods_.size()), name, type,
                                     deployment.pod_template, deployment.revision);
  environment_.note("create pod " + pod.name);
  const json::object owner{{"apiVersion", "apps/v1"},
                           {"kind", "ReplicaSet"},
                           {"name", fmt::format("{}-r{}", name, pod.revision)},
                           {"uid", fmt::format("{}-r{}", name, pod.revision)},
                           {"controller", true}};
  metadata["namespace"] = kNamespace;
  metadata["name"] = pod.name;
  metadata["ownerReferences"] = json::array(1, json::value(owner));
  metadata["finalizers"] = json::array(1, json::value("sim.test/kubelet"));
  json::object spec = object_in(pod.pod_template, "spec");
  if (!pod.is_worker()) spec["nodeName"] = "node";
  environment_.api.put(json::object{{"apiVersion", "v1"},
                                    {"kind", "Pod"},
                                    {"metadata", std::move(metadata)},
                                    {"spec", std::move(spec)},
                                    {"status", pending_status(Obstacle::kNone)}});
  if (!pod.is_worker())
    pod.ip = fmt::format("10.1.{}.{}", pods_.size() / 250, 1 + (pods_.size() % 250));
}

void Deployments::advance(GraphPod& pod) {
  if (pod.is_worker()) {
    if (pod.worker == nullptr) start_worker(pod);
  } else if (pod.type == "frontend") {
    if (pod.is_reported_ready) return;
    environment_.net.listen(pod.ip + ":8000", frontend_pages_);
    report(pod, true);
  } else if (pod.gateway == nullptr) {
    start_gateway(pod);
    report(pod, false);
  } else if (pod.gateway->is_ready() != pod.is_reported_ready && environment_.chance(30)) {
    report(pod, !pod.is_reported_ready);
  }
}

void Deployments::start_worker(GraphPod& pod) {
  if (obstacle != Obstacle::kNoGpu) {
    const json::object node{{"nodeName", "node-" + pod.name}};
    environment_.api.patch("pods", kNamespace, pod.name, json::object{{"spec", node}});
  }
  if (std::exchange(pod.reported_obstacle, obstacle) != obstacle) {
    environment_.api.patch("pods", kNamespace, pod.name,
                           json::object{{"status", pending_status(obstacle)}});
  }
  if (obstacle != Obstacle::kNone) return;
  pod.worker = &kubelets_.run_pod(pod.name, pod.type == "prefill",
                                  environment_.between(start_time / 2, start_time));
  pod.worker->grace = std::chrono::seconds(
      integer_in(object_in(pod.pod_template, "spec"), "terminationGracePeriodSeconds"));
  pod.worker->hook = text_at(first_container(pod.pod_template), "lifecycle.preStop.httpGet.path");
}

void Deployments::start_gateway(GraphPod& pod) {
  const std::string name = fmt::format("gw-{}", gateways_.size());
  environment_.note(fmt::format("{} runs in {}", name, pod.name));
  gateways_.push_back(std::make_unique<GatewayProcess>(
      environment_, name, rendered_gateway_options(first_container(pod.pod_template))));
  pod.gateway = gateways_.back().get();
  if (requires_key) (void)pod.gateway->keys().replace(kClientKey).value();
  environment_.net.listen(pod.metrics_address(), pod.gateway->pages());
}

void Deployments::report(GraphPod& pod, bool is_ready) {
  pod.is_reported_ready = is_ready;
  const std::string container(text_in(first_container(pod.pod_template), "name"));
  kubelets_.reporter().report(pod.name, {.ip = pod.ip,
                                         .restarts = {{container, pod.restarts}},
                                         .are_containers_ready = is_ready,
                                         .is_ready = is_ready});
}

void Deployments::delete_pod(GraphPod& pod) {
  pod.is_deleted = true;
  if (pod.worker != nullptr) {
    kubelets_.delete_pod(*pod.worker);
    return;
  }
  environment_.note("delete pod " + pod.name);
  if (pod.gateway == nullptr) {
    kubelets_.reporter().remove(pod.name);
    return;
  }
  kubelets_.reporter().terminate(pod.name);
  tasks_.spawn("drain", drain_gateway(&pod));
}

Async<> Deployments::restart_gateway(GraphPod* pod) {
  if (pod->gateway->is_dead()) co_return Result<>();
  environment_.net.close(pod->metrics_address());
  co_await pod->gateway->stop();
  co_await environment_.loop.sleep_for(
      environment_.between(200ms, environment_.chance(50) ? 1s : 8s));
  if (pod->is_deleted) co_return Result<>();
  ++pod->restarts;
  start_gateway(*pod);
  report(*pod, false);
  co_return Result<>();
}

// The metrics port stays open until the last request has ended.
Async<> Deployments::drain_gateway(GraphPod* pod) {
  co_await pod->gateway->drain(kGatewayDrainDelay, kGatewayDrainLimit);
  environment_.net.close(pod->metrics_address());
  co_await environment_.loop.sleep_for(environment_.between(0ms, 1s));
  kubelets_.reporter().remove(pod->name);
  co_return Result<>();
}

Async<http::Response> Deployments::FrontendPages::handle(http::Request request) {
  if (request.path() != worker::kServedModelsPath) co_return http::text_response(404, "");
  std::set<std::string> names;
  for (const WorkerPod* pod : kubelets_.running()) {
    if (!pod->has_engine()) continue;
    names.insert(kBaseModel);
    for (const auto& [name, directory] : pod->engine().mock().held()) names.insert(name);
  }
  json::array data;
  for (const std::string& name : names) data.emplace_back(json::object{{"id", name}});
  co_return http::json_response(200, encode_json(json::object{{"object", "list"}, {"data", data}}));
}

}  // namespace dynamod::sim
