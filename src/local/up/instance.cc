#include "local/up/instance.h"

#include <optional>
#include <utility>

#include "adapter/cache/retention.h"
#include "install/install_names.h"
#include "kinds/names.h"
#include "local/up/directories.h"
#include "local/up/engine_outcome.h"
#include "local/up/running_file.h"

namespace dynamod::cli {
namespace {

// Each pass reads all objects, so a pass for each change would take quadratic time.
constexpr Duration kReadinessPeriod = std::chrono::milliseconds(50);
// The processes of an engine that has just ended may still hold its GPU.
constexpr Duration kEngineRefusalLimit = std::chrono::seconds(10);

bool is_model_key(const ObjectWatch::Key& key) {
  return key.first == kinds::DynamoModel::kType.kind;
}

// Blocking. No engine reads the cache any more, so the files that deleted models have left can go.
Result<> end_all_holds(const std::string& root) {
  adapter::Cache cache({.root = root});
  for (const adapter::Cache::Holder& holder : cache.other_holders())
    CHECK_OK(cache.end_holds(holder));
  return adapter::apply_retention(cache, {});
}

}  // namespace

Instance::Instance(MachineDoors& machine_doors, InstancePlan settled)
    : doors(machine_doors),
      plan(std::move(settled)),
      machine(doors, plan.options),
      tasks_(doors.executor) {}

Async<> Instance::until_signal(Async<> work) {
  const auto ended = co_await interruptible<void>(stopping_, std::move(work));
  co_return ended.value_or(Result<>());
}

Async<> Instance::interrupt_at_signal() {
  co_await doors.stop->wait();
  stopping_->interrupt();
  co_return Result<>();
}

Async<> Instance::start() {
  Result<> started = co_await machine.start();
  if (!started) {
    // An error about a flag starts with its name.
    std::string& message = started.error().message;
    if (message.starts_with("--") &&
        plan.reused_flags.contains(message.substr(0, message.find(' ') + 1)))
      message +=
          "\nthis flag is remembered from an earlier start: give it again to change it, or drop "
          "all with --forget-flags";
    co_return started;
  }
  const std::string& data_dir = plan.options.data_dir;
  record_directory(doors.env, data_dir);
  CO_CHECK(write_running_file(*doors.files, running_file(data_dir)));
  plan.flags.last_port = machine.plane().port();
  CO_CHECK(write_remembered_flags(*doors.files, data_dir, plan.flags));
  const runtime::InformerServices services{doors.context(), machine.client()};
  watch_ = std::make_unique<ObjectWatch>(services, [this] { changed.notify_all(); });
  watch_->start();
  tasks_.spawn("wait for a stop signal", interrupt_at_signal());
  co_return Result<>();
}

Async<> Instance::stop() {
  co_await tasks_.stop();
  if (watch_) co_await watch_->stop();
  const Result<> stopped = co_await machine.stop();
  if (stop_service_) co_await stop_service_();
  // If this fails, the next start completes the erasure.
  if (watch_ && stopped) {
    auto job = [root = machine_cache_dir(plan.options.data_dir)] { return end_all_holds(root); };
    (void)co_await offload(*doors.offload, std::move(job));
  }
  co_return stopped;
}

Async<client::AppliedManifest> Instance::apply(local::Manifest manifest) {
  client::ApplyTarget target{*doors.clock, machine.transport(), machine.plane().access(), kinds_};
  target.keeps_annotations = is_demo_directory(plan.options.data_dir);
  CO_TRY(client::AppliedManifest applied,
         co_await client::apply_manifest(target, manifest.file, std::move(manifest.object),
                                         std::string(kDefaultNamespace)));
  watch_->note_write(applied.stored);
  if (is_watched(applied.key.first)) applied_.insert(applied.key);
  co_return applied;
}

ObjectKeys Instance::awaited() const {
  ObjectKeys keys = is_unattended() ? objects_to_await(watch_->objects()) : ObjectKeys();
  // This Deployment only shows the operator's log.
  keys.erase({"Deployment", {std::string(kDefaultNamespace), std::string(kDeploymentName)}});
  keys.insert(applied_.begin(), applied_.end());
  return keys;
}

Task<WaitEnd> Instance::until_ready(OnCrashLoop on_crash_loop) {
  const SteadyTime start = doors.clock->now();
  const Result<> synced = co_await watch_->wait_synced();
  if (!synced) co_return WaitEnd::kFailed;
  // A model may have failed only because its store was one of the workloads that were starting.
  ModelsWait wait({.for_pods = kinds::kOneRetry,
                   .for_retry = kinds::kOneRetry,
                   .for_late_files = kinds::kOneRetry});
  ObjectKeys models = applied_;
  std::erase_if(models, std::not_fn(is_model_key));
  std::optional<SteadyTime> refused_since;
  for (;;) {
    const ObjectWatch::Objects& objects = watch_->objects();
    ObjectKeys keys = awaited();
    const Progress progress = progress_of(objects, keys);
    if (progress == Progress::kReady) co_return WaitEnd::kReady;
    if (progress == Progress::kFailed) co_return WaitEnd::kFailed;
    if (on_crash_loop == OnCrashLoop::kFail && !crash_looping_pods(objects).empty())
      co_return WaitEnd::kCrashLoop;
    if (on_crash_loop == OnCrashLoop::kFail && !engine_refusal_in(objects).empty()) {
      if (!refused_since) refused_since = doors.clock->now();
      if (doors.clock->now() - *refused_since >= kEngineRefusalLimit)
        co_return WaitEnd::kEngineRefused;
    } else {
      refused_since.reset();
    }
    if (is_unattended()) {
      std::erase_if(keys, is_model_key);
      const SteadyTime now = doors.clock->now();
      if (progress_of(objects, keys) == Progress::kReady &&
          wait.step(objects, models, now) == Progress::kFailed)
        co_return WaitEnd::kFailed;
      if (now - start >= plan.options.ready_timeout) co_return WaitEnd::kTimeout;
    } else if (!refused_since) {
      co_await changed.wait();
    }
    co_await doors.clock->sleep_for(kReadinessPeriod);
  }
}

Task<ObjectKeys> Instance::await_stored_models() {
  constexpr Duration kBriefly = std::chrono::seconds(10);
  ObjectKeys models;
  for (const auto& [key, object] : watch_->objects()) {
    if (is_model_key(key) && !applied_.contains(key)) models.insert(key);
  }
  ModelsWait wait({.for_pods = kBriefly, .for_outage = kBriefly, .for_retry = kBriefly});
  Clock& clock = *doors.clock;
  const SteadyTime start = clock.now();
  while (clock.now() - start < plan.options.ready_timeout &&
         wait.step(watch_->objects(), models, clock.now()) == Progress::kWaiting)
    co_await clock.sleep_for(kReadinessPeriod);
  co_return models;
}

}  // namespace dynamod::cli
