// A pod is hidden before its engine sleeps, and shown after it has woken, so that no load reaches
// an engine without its memory.
#include "cli/serve/engine_sleeper.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "agent/engine/engine_http.h"
#include "base/text/size.h"
#include "cli/adapters/adapter_world.h"
#include "install/install_names.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/names.h"
#include "local/demo/capacity.h"
#include "local/serve/sleep_plan.h"
#include "protocol/engines/engine_traits.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

// The first sleep pins the RAM, at about a gigabyte a second. A wake only copies from it.
constexpr Duration kSleepLimit = std::chrono::minutes(5);
constexpr Duration kWakeLimit = std::chrono::minutes(1);
// An agent asks its engine about a pause at least every three seconds.
constexpr Duration kAgentNoticeLimit = std::chrono::seconds(10);
constexpr Duration kAgentPollPeriod = std::chrono::milliseconds(50);
constexpr Duration kSleeperRetryPeriod = std::chrono::seconds(1);
constexpr const char* kSleepingContainer = "main";

client::ListQuery parts_of_graph(const serve::ServePlan& plan) {
  return {.ns = std::string(kDefaultNamespace),
          .label_selector = fmt::format("{}={}", kinds::kGraphDeploymentLabel,
                                        serve::graph_name(plan.base_name))};
}

Url address_in(const kube::Pod& pod, std::uint16_t port) {
  return {.scheme = "http", .host = pod.status.pod_ip, .port = port, .target = "/"};
}

bool has_restarted_engine(const kube::Pod& pod) {
  const auto& statuses = pod.status.container_statuses;
  const auto own = std::ranges::find(statuses, kSleepingContainer, &kube::ContainerStatus::name);
  return own != statuses.end() && own->restart_count > 0;
}

}  // namespace

EngineSleeper::EngineSleeper(MachineDoors& doors, OneMachine& machine, const serve::ServePlan& plan,
                             Say say)
    : doors_(doors),
      machine_(machine),
      plan_(plan),
      say_(std::move(say)),
      transport_(http::make_curl_transport(doors.executor, *doors.clock, direct_options())),
      components_({doors.context(), machine.client()}, parts_of_graph(plan)),
      pods_({doors.context(), machine.client()}, parts_of_graph(plan)) {
  const auto note_change = [this](const auto& /*before*/, const auto& /*now*/) {
    has_changed_ = true;
    changed_.notify_all();
  };
  components_.on_change(note_change);
  pods_.on_change(note_change);
}

Async<> EngineSleeper::run() {
  components_.start();
  pods_.start();
  for (;;) {
    while (!std::exchange(has_changed_, false)) co_await changed_.wait();
    const Result<> reviewed = co_await review();
    if (reviewed) continue;
    doors_.log.warning("Failed to record an engine's sleep", {{"error", reviewed.error().message}});
    has_changed_ = true;
    co_await doors_.clock->sleep_for(kSleeperRetryPeriod);
  }
}

Async<> EngineSleeper::review() {
  client::KubeClient& client = machine_.client();
  const client::ListQuery query = parts_of_graph(plan_);
  CO_TRY(const std::vector<kube::Pod> pods, co_await client.list<kube::Pod>(query));
  CO_TRY(const auto components, co_await client.list<kinds::DynamoComponentDeployment>(query));
  serve::SleepScene scene{
      .sleep_bytes = plan_.sleep_bytes,
      .available_ram_bytes = local::available_memory(*doors_.files).value_or(0)};
  for (const auto& component : components)
    scene.workers = std::max(scene.workers, kinds::idle_state_of(component.metadata));
  for (const kube::Pod& pod : pods) {
    scene.is_deleted = pod.metadata.deleting();
    scene.pod = kinds::sleep_state_of(pod.metadata);
    scene.is_ready = kube::is_ready(pod);
    scene.has_slept = slept_.contains(pod.metadata.uid);
    scene.was_restarted = has_restarted_engine(pod);
    switch (serve::next_sleep_step(scene)) {
      case serve::SleepStep::kNone:
        break;
      case serve::SleepStep::kSleep:
        co_return co_await sleep(pod);
      case serve::SleepStep::kWake:
        co_return co_await wake(pod);
      case serve::SleepStep::kStopForRam:
        say_(
            fmt::format("The engine stops instead of sleeping, because only {} of RAM is free, "
                        "and it needs twice its {}.",
                        size_text(scene.available_ram_bytes), size_text(scene.sleep_bytes)));
        co_return co_await mark(pod, kinds::SleepState::kUnable);
      case serve::SleepStep::kStopRestarted:
        say_("The engine has been restarted, so this time it stops instead of sleeping.");
        [[fallthrough]];
      case serve::SleepStep::kShow:
        co_return co_await mark(pod, kinds::SleepState::kUnable);
    }
  }
  co_return Result<>();
}

Async<> EngineSleeper::sleep(kube::Pod pod) {
  CO_CHECK(co_await mark(pod, kinds::SleepState::kAsleep));
  const bool sleeps =
      co_await order(pod, serve::kSleepTarget, kSleepLimit, "did not fall asleep, so it stops");
  if (!sleeps) co_return co_await mark(pod, kinds::SleepState::kUnable);
  slept_.insert(pod.metadata.uid);
  // Otherwise the agent could report this sleep only after the next wake.
  (void)co_await await_agent(pod, kinds::SleepState::kAsleep);
  co_return Result<>();
}

// A wake fails if another program has taken the GPU's memory. A new start fits what is left.
Async<> EngineSleeper::wake(kube::Pod pod) {
  (void)co_await order(pod, serve::kWakeTarget, kWakeLimit, "did not wake, so it is restarted");
  worker::ListOutcome kept = co_await await_agent(pod, kinds::SleepState::kAwake);
  CO_CHECK(co_await unload_deleted_models(pod, std::move(kept.adapters)));
  co_return co_await mark(pod, kinds::SleepState::kAwake);
}

Task<bool> EngineSleeper::order(kube::Pod pod, std::string target, Duration limit,
                                std::string failure) {
  engine::EngineHttp http(*transport_, address_in(pod, serve::kEnginePodPort));
  json::object nothing;
  const auto answer = co_await http.post(std::move(target), std::move(nothing), limit);
  if (answer && answer->status == 200) co_return true;
  const std::string cause = answer ? engine::error_text(*answer) : answer.error().message;
  say_(ui::terminal_line(fmt::format("The engine {}: {}", failure, cause)));
  co_await machine_.node().restart(pod.metadata.key(), kSleepingContainer, "The engine " + failure);
  co_return false;
}

// The operator would take a worker whose agent still reports a pause for one that cannot load.
Task<worker::ListOutcome> EngineSleeper::await_agent(kube::Pod pod, kinds::SleepState state) {
  const worker::WorkerAddress agent(address_in(pod, engines::kSystemPort), pod.metadata.ns);
  Clock& clock = *doors_.clock;
  for (const SteadyTime limit = clock.now() + kAgentNoticeLimit;;) {
    worker::ListOutcome list = co_await machine_.workers().list(agent);
    const bool agrees = list.traits.is_paused == (state == kinds::SleepState::kAsleep);
    if (agrees || clock.now() >= limit) co_return list;
    co_await clock.sleep_for(kAgentPollPeriod);
  }
}

// The operator could not see the pod when it deleted them. It runs before the pod is shown, so that
// it cannot unload what the operator has just loaded.
Async<> EngineSleeper::unload_deleted_models(kube::Pod pod,
                                             std::vector<worker::AdapterReport> kept) {
  if (kept.empty()) co_return Result<>();
  const worker::WorkerAddress agent(address_in(pod, engines::kSystemPort), pod.metadata.ns);
  const client::ListQuery query{.ns = pod.metadata.ns};
  CO_TRY(const auto models, co_await machine_.client().list<kinds::DynamoModel>(query));
  std::set<std::string> uids;
  for (const kinds::DynamoModel& model : models) uids.insert(model.metadata.uid);
  for (const worker::AdapterReport& adapter : kept) {
    if (adapter.uid.empty() || uids.contains(adapter.uid)) continue;
    const worker::Outcome unloaded = co_await machine_.workers().unload(agent, adapter.name);
    if (!unloaded.ok())
      doors_.log.warning("Failed to unload a deleted model", {{"error", unloaded.message}});
  }
  co_return Result<>();
}

Async<> EngineSleeper::mark(kube::Pod pod, kinds::SleepState state) {
  const client::PatchOptions options{.uid = pod.metadata.uid};
  json::object patch = serve::sleep_patch(state, plan_.base_name);
  CO_CHECK(co_await machine_.client().merge_patch(kube::Pod::kType, pod.metadata.key(),
                                                  std::move(patch), options));
  co_return Result<>();
}

Task<> EngineSleeper::stop() {
  co_await components_.stop();
  co_await pods_.stop();
}

}  // namespace dynamod::cli
