// The first worker that is not ready decides, then the frontend, the gateway and the adapters.
#include "cli/machine/start_narrator.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "install/install_names.h"
#include "kinds/gateway_pod.h"
#include "kinds/graph/graph_component.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/names.h"
#include "local/serve/engine_phase.h"

namespace dynamod::cli {

namespace {

constexpr const char* kEngineContainer = "main";

// Why a process of the pod cannot be started; "" if all can.
std::string start_obstacle(const kube::Pod& pod) {
  for (const kube::PodCondition& condition : pod.status.conditions) {
    if (condition.reason == "Unschedulable") return condition.message;
  }
  for (const kube::ContainerStatus& container : pod.status.container_statuses) {
    const auto& waiting = container.state.waiting;
    if (waiting && waiting->reason != "CrashLoopBackOff" && !waiting->message.empty())
      return waiting->message;
  }
  return "";
}

bool is_serving_worker(const kube::Pod& pod) {
  const std::string_view type = pod.metadata.label(kinds::kComponentTypeLabel);
  return type != kinds::kGatewayType && type != kinds::kFrontend && kube::is_ready(pod) &&
         !kube::terminating(pod);
}

}  // namespace

NarratedGraph narrated_graph(const serve::ServePlan& plan) {
  return {.name = serve::graph_name(plan.base_name),
          .workers = plan.workers,
          .is_mock = plan.engine == engines::EngineKind::kMock,
          .has_idle_time = !plan.idle_after.empty(),
          .engine_url = plan.engine_url};
}

void StartNarrator::follow() {
  screen_.spawn("show phases", show_phases());
  screen_.spawn("report crashes",
                screen_.report_crashes([this](const kube::ObjectKey& pod, const auto& container) {
                  return "The " + part_name(pod.name, container);
                }));
}

// An engine's log changes while no object does.
Async<> StartNarrator::show_phases() {
  for (;;) {
    const std::uint64_t seen = instance_.watch().version();
    const Result<std::string> found = co_await phase(instance_.machine);
    if (found) screen_.view().show_phase(phase_ = *found);
    co_await instance_.doors.clock->sleep_for(kDrawPeriod);
    while (instance_.watch().version() == seen && found == "") co_await instance_.changed.wait();
  }
}

Async<> StartNarrator::explain(WaitEnd end) {
  if (end == WaitEnd::kEngineRefused) co_return co_await screen_.explain(end, "");
  const std::optional<Crash> crash = co_await screen_.find_crash();
  if (!crash && end != WaitEnd::kTimeout)
    co_return co_await screen_.explain(end, screen_.logs_advice());
  const std::string text =
      crash ? fmt::format("the {} keeps crashing:\n{}",
                          part_name(crash->pod.name, crash->container), crash->excerpt)
            : fmt::format("the start took longer than --ready-timeout, and got this far:\n  {}\n",
                          phase_);
  co_return fail(Error::Kind::kInvalid, text + screen_.logs_advice());
}

Async<std::string> StartNarrator::phase(OneMachine& machine) {
  const client::ListQuery query{
      .ns = std::string(kDefaultNamespace),
      .label_selector = fmt::format("{}={}", kinds::kGraphDeploymentLabel, graph_.name)};
  CO_TRY(const std::vector<kube::Pod> pods, co_await machine.client().list<kube::Pod>(query));
  if (graph_.has_idle_time || is_idle_ ||
      (is_serving_ && std::ranges::none_of(pods, is_serving_worker))) {
    // The state is read after the pods, because it is written before they stop.
    CO_TRY(const kinds::IdleState state, co_await follow_idle_state(&machine));
    if (state == kinds::IdleState::kIdle || state == kinds::IdleState::kWaking) co_return "";
  }
  const kube::Pod* unready = nullptr;
  int ready = 0;
  bool has_gateway = false;
  bool has_frontend = false;
  for (const kube::Pod& pod : pods) {
    if (kube::terminating(pod)) continue;
    if (const std::string obstacle = start_obstacle(pod); !obstacle.empty())
      co_return "Cannot start: " + obstacle;
    if (pod.metadata.label(kinds::kComponentTypeLabel) == kinds::kGatewayType) {
      has_gateway = has_gateway || kube::is_ready(pod);
    } else if (pod.metadata.label(kinds::kComponentTypeLabel) == kinds::kFrontend) {
      frontends_.insert(pod.metadata.name);
      has_frontend = has_frontend || kube::is_ready(pod);
    } else if (kube::is_ready(pod)) {
      run_of(pod).was_ready = true;
      ++ready;
    } else if (unready == nullptr) {
      unready = &pod;
    }
  }
  if (unready != nullptr) {
    const std::string text = co_await worker_phase(machine, *unready);
    co_return graph_.workers == 1
        ? text
        : fmt::format("{} ({} of {} are ready)", text, ready, graph_.workers);
  }
  if (ready == 0) co_return is_serving_ ? "No engine runs" : "Starting";
  if (!frontends_.empty() && !has_frontend) co_return "The frontend is starting";
  if (graph_.has_gateway && !has_gateway) co_return "The gateway is starting";
  co_return is_serving_ ? "" : "Loading the adapters";
}

Async<kinds::IdleState> StartNarrator::follow_idle_state(OneMachine* machine) {
  const client::ListQuery query{
      .ns = std::string(kDefaultNamespace),
      .label_selector = fmt::format("{}={}", kinds::kGraphDeploymentLabel, graph_.name)};
  CO_TRY(const auto components,
         co_await machine->client().list<kinds::DynamoComponentDeployment>(query));
  // kinds::GraphStates would hide kStarting, whose phases are shown.
  kinds::IdleState state = kinds::IdleState::kAwake;
  for (const auto& component : components)
    state = std::max(state, kinds::idle_state_of(component.metadata));
  const bool is_idle = state == kinds::IdleState::kIdle;
  if (std::exchange(is_idle_, is_idle) != is_idle) {
    runs_.clear();
    screen_.say(is_idle ? "The engine is idle, so it stops. The next request starts it again."
                        : "The engine is starting again.");
  }
  co_return state;
}

StartNarrator::EngineRun& StartNarrator::run_of(const kube::Pod& worker) {
  EngineRun& run = runs_[worker.metadata.name];
  const auto& containers = worker.status.container_statuses;
  const auto engine = std::ranges::find(containers, kEngineContainer, &kube::ContainerStatus::name);
  if (engine != containers.end() && engine->restart_count != run.restarts)
    run = {.restarts = engine->restart_count};
  return run;
}

Task<std::string> StartNarrator::worker_phase(OneMachine& machine, kube::Pod worker) {
  if (!graph_.engine_url.empty()) co_return "Waiting for the engine at " + graph_.engine_url;
  if (run_of(worker).was_ready) co_return "The engine does not answer";
  if (graph_.is_mock) co_return "The mock engine is starting";
  const auto log = co_await machine.container_log(worker.metadata.key(), kEngineContainer);
  // Only the log's last lines are read, and they may begin no phase.
  std::string& known = run_of(worker).phase;
  if (std::string found = serve::engine_phase(log.value_or("")); !found.empty())
    known = std::move(found);
  co_return "vLLM is " + known;
}

std::string StartNarrator::part_name(const std::string& pod, const std::string& container) const {
  if (frontends_.contains(pod)) return "frontend";
  if (container == kinds::kGatewayType) return container;
  return container == kEngineContainer && graph_.engine_url.empty() ? "engine" : "agent";
}

}  // namespace dynamod::cli
