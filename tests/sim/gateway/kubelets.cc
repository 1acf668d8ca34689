// Each step takes a random time, and its report comes later still.
#include "sim/gateway/kubelets.h"

#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"
#include "kinds/graph/pod_template.h"
#include "kinds/names.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

json::object worker_pod_spec(const std::string& name, bool is_dynamo) {
  const json::object main{{"name", "main"},
                          {"command", is_dynamo ? json::array{"python3", "-m", "dynamo.vllm"}
                                                : json::array{"vllm", "serve"}}};
  const json::object sidecar{{"name", kinds::kAgentContainer},
                             {"command", json::array{"dynamod", "agent", "--versioned-names"}}};
  return {{"nodeName", "node-" + name}, {"containers", json::array{main, sidecar}}};
}

}  // namespace

WorkerPod& Kubelets::add_pod(bool is_prefill) {
  Environment& environment = world_.environment;
  const std::string name = fmt::format("w-{}", pods_.size());
  environment.note("add pod " + name);
  const bool is_dynamo = environment.options.has_frontend();
  json::object labels;
  if (is_dynamo) {
    labels = {{kinds::kGraphDeploymentLabel, "graph"},
              {kinds::kComponentTypeLabel, is_prefill ? "prefill" : "worker"}};
  }
  reporter_.create(name, kBaseModel, labels, worker_pod_spec(name, is_dynamo));
  return run_pod(name, is_prefill, Duration::zero());
}

WorkerPod& Kubelets::run_pod(const std::string& name, bool is_prefill, Duration start_time) {
  Environment& environment = world_.environment;
  pods_.push_back(std::make_unique<WorkerPod>(
      world_, name, fmt::format("10.0.{}.{}", 1 + (pods_.size() / 250), 1 + (pods_.size() % 250))));
  WorkerPod& pod = *pods_.back();
  pod.is_prefill = is_prefill;
  environment.net.set_latency(pod.address(), environment.between(0ms, 10ms));
  tasks_.spawn("report", report(&pod));
  if (start_time > Duration::zero()) {
    pod.delay_engine();
    tasks_.spawn("start", start_engine(&pod, start_time));
  }
  return pod;
}

Async<> Kubelets::start_engine(WorkerPod* pod, Duration delay) {
  co_await world_.environment.loop.sleep_for(delay);
  if (pod->is_terminating || pod->has_engine()) co_return Result<>();
  world_.environment.note("the engine of " + pod->name() + " has started");
  pod->start_engine();
  // The pod's readiness probe asks the agent, which polls its engine.
  while (pod->has_agent() && pod->has_engine()) {
    http::Request probe{.target = "/health"};
    const http::SendOptions options;
    const Result<http::Response> health =
        co_await world_.environment.net.send(url_of(pod->address()), std::move(probe), options);
    if (health && health->status == 200) break;
    co_await world_.environment.loop.sleep_for(100ms);
  }
  co_return co_await report(pod);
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
  pod.deleted_at = world_.environment.loop.now();
  reporter_.terminate(pod.name());
  tasks_.spawn("terminate", terminate(&pod));
}

Async<> Kubelets::terminate(WorkerPod* pod) {
  Environment& environment = world_.environment;
  const Result<> drained =
      co_await with_timeout(environment.loop, pod->grace, "drain", pod->drain());
  if (!drained) pod->killed_at = environment.loop.now();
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
  reporter_.remove(pod->name());
  pod->is_gone = true;
  co_return Result<>();
}

Async<> Kubelets::report(WorkerPod* pod) {
  Environment& environment = world_.environment;
  co_await environment.loop.sleep_for(environment.between(0ms, kReportLagMax));
  // The engine's probes go through the agent.
  const bool is_ready = pod->has_agent() && pod->has_engine();
  pod->is_reported_ready = is_ready;
  reporter_.report(pod->name(),
                   {.ip = pod->ip(),
                    .restarts = {{"main", pod->engine_restarts()},
                                 {std::string(kinds::kAgentContainer), pod->agent_restarts()}},
                    .are_containers_ready = is_ready,
                    .is_ready = is_ready});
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
