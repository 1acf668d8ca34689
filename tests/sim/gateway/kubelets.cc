// Pod objects, their statuses, and one EndpointSlice for each Service.
#include "sim/gateway/kubelets.h"

#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"
#include "kinds/graph/pod_template.h"
#include "kinds/names.h"
#include "protocol/lora/base_model.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr Duration kTerminationGrace = 30s;
constexpr Duration kReportLagMax = 500ms;

json::object pod_document(const std::string& name) {
  const json::object main{{"name", "main"}, {"command", json::array{"vllm", "serve"}}};
  const json::object sidecar{{"name", kinds::kAgentContainer},
                             {"command", json::array{"dynamod", "agent", "--versioned-names"}}};
  const json::object metadata{
      {"namespace", kServingNamespace},
      {"name", name},
      {"labels", json::object{{kinds::kBaseModelHashLabel, lora::base_model_hash(kBaseModel)}}},
      {"annotations", json::object{{kinds::kBaseModelAnnotation, kBaseModel}}},
      {"finalizers", json::array(1, json::value("sim.test/kubelet"))}};
  return {{"apiVersion", "v1"},
          {"kind", "Pod"},
          {"metadata", metadata},
          {"spec",
           json::object{{"nodeName", "node-" + name}, {"containers", json::array{main, sidecar}}}}};
}

json::object status_of_container(const WorkerPod& pod, std::string_view name, std::size_t restarts,
                                 bool is_ready) {
  return {{"name", name},
          {"containerID", fmt::format("containerd://{}-{}-{}", pod.name(), name, restarts)},
          {"restartCount", restarts},
          {"ready", is_ready},
          {"state", json::object{{"running", json::object()}}}};
}

// Conditions of other writers in `stored` stay.
json::object status_of_pod(const WorkerPod& pod, const json::value& stored) {
  // The engine's probes go through the agent.
  const bool is_ready = pod.has_agent() && pod.has_engine();
  json::array conditions;
  for (const char* type : {"Ready", "ContainersReady"}) {
    conditions.emplace_back(json::object{{"type", type}, {"status", is_ready ? "True" : "False"}});
  }
  if (const json::value* before = find_json(stored, "status.conditions")) {
    for (const json::value& other : before->get_array()) {
      if (!string_at(other, "type").ends_with("Ready")) conditions.push_back(other);
    }
  }
  const json::array containers{
      status_of_container(pod, "main", pod.engine_restarts(), is_ready),
      status_of_container(pod, kinds::kAgentContainer, pod.agent_restarts(), is_ready)};
  return {{"phase", "Running"},
          {"podIP", pod.ip()},
          {"podIPs", json::array(1, json::value(json::object{{"ip", pod.ip()}}))},
          {"conditions", std::move(conditions)},
          {"containerStatuses", containers}};
}

json::object endpoint_of_pod(const json::value& pod) {
  const bool is_terminating = find_json(pod, "metadata.deletionTimestamp") != nullptr;
  const bool is_ready = string_at(pod, "status.conditions[0].status") == "True";
  return {{"addresses", json::array(1, json::value(string_at(pod, "status.podIP")))},
          {"conditions",
           json::object{{"ready", is_ready && !is_terminating}, {"terminating", is_terminating}}},
          {"targetRef", json::object{{"kind", "Pod"},
                                     {"namespace", kServingNamespace},
                                     {"name", string_at(pod, "metadata.name")},
                                     {"uid", string_at(pod, "metadata.uid")}}}};
}

}  // namespace

WorkerPod& Kubelets::add_pod() {
  Environment& environment = world_.environment;
  const std::string name = fmt::format("w-{}", pods_.size());
  environment.note("add pod " + name);
  environment.api.put(pod_document(name));
  pods_.push_back(
      std::make_unique<WorkerPod>(world_, name, fmt::format("10.0.1.{}", pods_.size() + 1)));
  WorkerPod& pod = *pods_.back();
  environment.net.set_latency(pod.address(), environment.between(0ms, 10ms));
  tasks_.spawn("report", report(&pod));
  return pod;
}

void Kubelets::crash(WorkerPod& pod, Containers containers) {
  if (containers != Containers::kEngine) pod.kill_agent();
  if (containers != Containers::kAgent) pod.kill_engine();
  world_.environment.note(fmt::format("crash on {}: agent {}, engine {}", pod.name(),
                                      pod.has_agent() ? "runs" : "dead",
                                      pod.has_engine() ? "runs" : "dead"));
  tasks_.spawn("report", report(&pod));
  tasks_.spawn("restart", restart(&pod));
}

Async<> Kubelets::restart(WorkerPod* pod) {
  Environment& environment = world_.environment;
  // Some restarts are quicker than the agent's poll of its engine and the pod's status.
  co_await environment.loop.sleep_for(environment.between(200ms, environment.chance(50) ? 1s : 8s));
  if (pod->is_terminating) co_return Result<>();
  environment.note("restart the containers of " + pod->name());
  if (!pod->has_engine()) pod->start_engine();
  if (!pod->has_agent()) pod->start_agent();
  co_return co_await report(pod);
}

void Kubelets::delete_pod(WorkerPod& pod) {
  world_.environment.note("delete pod " + pod.name());
  pod.is_terminating = true;
  world_.environment.api.remove("pods", kServingNamespace, pod.name());
  publish_slices_soon();
  tasks_.spawn("terminate", terminate(&pod));
}

Async<> Kubelets::terminate(WorkerPod* pod) {
  Environment& environment = world_.environment;
  const Result<> drained =
      co_await with_timeout(environment.loop, kTerminationGrace, "drain", pod->drain());
  if (!drained) environment.note(pod->name() + ": " + drained.error().message);
  pod->kill_agent();
  pod->kill_engine();
  co_return co_await remove_after(pod, environment.between(0ms, kReportLagMax));
}

void Kubelets::lose_pod(WorkerPod& pod) {
  Environment& environment = world_.environment;
  environment.note("lose the node of " + pod.name());
  pod.is_terminating = true;
  pod.kill_agent();
  pod.kill_engine();
  environment.net.set_fault(pod.address(), {.kind = testing::SimFault::Kind::kBlackhole});
  tasks_.spawn("remove", remove_after(&pod, environment.between(5s, 20s)));
}

Async<> Kubelets::remove_after(WorkerPod* pod, Duration delay) {
  Environment& environment = world_.environment;
  co_await environment.loop.sleep_for(delay);
  environment.note("pod " + pod->name() + " is gone");
  environment.api.remove("pods", kServingNamespace, pod->name());
  environment.api.patch("pods", kServingNamespace, pod->name(),
                        json::object{{"metadata", json::object{{"finalizers", nullptr}}}});
  pod->is_gone = true;
  publish_slices_soon();
  co_return Result<>();
}

Async<> Kubelets::report(WorkerPod* pod) {
  Environment& environment = world_.environment;
  co_await environment.loop.sleep_for(environment.between(0ms, kReportLagMax));
  const auto stored = environment.api.find("pods", kServingNamespace, pod->name());
  if (!stored) co_return Result<>();
  environment.api.patch("pods", kServingNamespace, pod->name(),
                        json::object{{"status", status_of_pod(*pod, *stored)}});
  publish_slices_soon();
  co_return Result<>();
}

void Kubelets::publish_slices_soon() {
  tasks_.spawn("publish slices", publish_slices());
}

Async<> Kubelets::publish_slices() {
  Environment& environment = world_.environment;
  co_await environment.loop.sleep_for(environment.between(0ms, kReportLagMax));
  json::array endpoints;
  for (const json::value& pod : environment.api.all("pods")) {
    if (!string_at(pod, "status.podIP").empty()) endpoints.emplace_back(endpoint_of_pod(pod));
  }
  for (const json::value& service : environment.api.all("services")) {
    const std::string name = string_at(service, "metadata.name");
    json::object labels = find_json(service, "metadata.labels")->get_object();
    labels["kubernetes.io/service-name"] = name;
    const json::object metadata{
        {"namespace", kServingNamespace}, {"name", name}, {"labels", labels}};
    environment.api.put(json::object{{"apiVersion", "discovery.k8s.io/v1"},
                                     {"kind", "EndpointSlice"},
                                     {"metadata", metadata},
                                     {"addressType", "IPv4"},
                                     {"endpoints", endpoints}});
  }
  co_return Result<>();
}

std::vector<WorkerPod*> Kubelets::running() const {
  std::vector<WorkerPod*> pods;
  for (const auto& pod : pods_) {
    if (!pod->is_terminating) pods.push_back(pod.get());
  }
  return pods;
}

Task<> Kubelets::stop() {
  co_await tasks_.stop();
  for (const auto& pod : pods_) co_await pod->stop();
}

}  // namespace dynamod::sim
