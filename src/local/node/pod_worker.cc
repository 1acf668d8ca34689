// The loop of a pod: adopt, plan, act, report, conclude. What is done with single containers is in
// pod_containers.cc.
#include "local/node/pod_worker.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "base/with_timeout.h"
#include "kube/event.h"
#include "kube/runtime/event_recorder.h"
#include "local/shim/pod_shim.h"

namespace dynamod::node {

namespace {

constexpr int kLostExitCode = 137;
constexpr std::size_t kDebuggersMax = 16;  // in one life of a pod; more do not start
constexpr Duration kLastStatusLimit = std::chrono::seconds(2);
constexpr Duration kFrozenCheckPeriod = std::chrono::seconds(5);  // most pods have ended by then
constexpr Duration kRemoveRetry = std::chrono::seconds(1);

PodPlace place_of(const NodeOptions& options, std::string pod_ip) {
  return {std::move(pod_ip), options.host_ip, options.cpus, options.memory_bytes};
}

VolumeSettings volume_settings(const PodWorker::Shared& shared, const PodObject& pod,
                               const std::string& folder) {
  const NodeOptions& options = shared.options;
  return {.pod_folder = folder,
          .claims_folder = fmt::format("{}/volumes/{}", options.folder, pod.metadata.ns),
          .memory_folder = options.memory_folder,
          .cache_dir = options.cache_dir,
          .authorities_pem = options.api_authorities_pem,
          .node_hosts = shared.services.files.read("/etc/hosts").value_or("127.0.0.1\tlocalhost\n"),
          .service_hosts = shared.service_hosts};
}

// The runs that a supervisor recorded when it exited, without those whose end `status` reports.
std::vector<shim::RunStatus> unreported_runs(const Files& files, const std::string& folder,
                                             const json::value& status) {
  const auto fields = files.read(fmt::format("{}/{}", folder, shim::kShimLastRuns));
  if (!fields) return {};
  auto runs = shim::decode_runs(*fields).value_or(std::vector<shim::RunStatus>());
  std::erase_if(runs, [&status](const shim::RunStatus& run) {
    const ContainerState known = state_from_status(status, run.name);
    if (run.running || !known.run) return run.running;
    return known.run->id == run.id ? !known.running() : run.attempt <= known.run->attempt;
  });
  return runs;
}

// Wakes a coroutine that waits for changes when a time has come.
class Alarm {
 public:
  Alarm(Clock& clock, std::optional<SteadyTime> when, Broadcast& changed) : clock_(clock) {
    if (!when) return;
    id_ = clock.at(*when, [this, &changed] {
      id_.reset();
      changed.notify_all();
    });
  }

  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  ~Alarm() {
    if (id_) clock_.cancel(*id_);
  }

 private:
  Clock& clock_;
  std::optional<Clock::TimerId> id_;
};

}  // namespace

PodWorker::PodWorker(Shared& shared, PodPtr pod, std::string pod_ip)
    : shared_(shared),
      services_(shared.services),
      pod_(std::move(pod)),
      spec_(read_pod_spec(*pod_)),
      place_(place_of(shared.options, std::move(pod_ip))),
      folder_(fmt::format("{}/pods/{}", shared.options.folder, pod_->metadata.uid)),
      states_(spec_.containers.size()),
      volumes_({services_.client, services_.clock, services_.folders, services_.offload},
               volume_settings(shared, *pod_, folder_), place_),
      launcher_(services_, shared.options, spec_, volumes_, place_, folder_),
      status_(services_.client, services_.clock, services_.log, PodObject::kType,
              [this] {
                forget_runs();
                poke();
              }),
      tasks_(
          services_.executor,
          [this](const std::string& task, const Error& error) {
            services_.log.warning(
                "A task of a pod has failed",
                {{"pod", pod_->metadata.key().text()}, {"task", task}, {"error", error.message}});
          }),
      probes_(services_.clock, shared.prober, tasks_, probe_callbacks()) {
  // What is added later moves nothing: containers that run are referred to.
  spec_.containers.reserve(spec_.containers.size() + kDebuggersMax);
  states_.reserve(spec_.containers.capacity());
  facts_.pod_ip = place_.pod_ip;
  facts_.host_ip = place_.host_ip;
}

void PodWorker::start() {
  tasks_.spawn("look after the pod", run());
  tasks_.spawn("write its status", status_.run());
  tasks_.spawn("keep its volumes", keep_volumes());
}

void PodWorker::update(PodPtr pod) {
  if (pod == nullptr) {
    gone_ = true;
  } else {
    pod_ = std::move(pod);
    note_images();
  }
  if (deleting()) {
    // The time is that of the API server; what counts here is how much of it is left. It has whole
    // seconds: what was cut off belongs to the pod.
    const WallTime wall = services_.clock.wall();
    const WallTime end =
        gone_ ? wall : *pod_->metadata.deletion_timestamp + std::chrono::seconds(1);
    const SteadyTime deadline =
        services_.clock.now() + std::max<Duration>(end - wall, Duration::zero());
    const bool is_shortened =
        deletion_deadline_ && deadline + std::chrono::seconds(2) < *deletion_deadline_;
    deletion_deadline_ = std::min(deletion_deadline_.value_or(deadline), deadline);
    if (is_shortened) {
      for (const auto& [container, drain] : drains_) drain->interrupt();
    }
  }
  poke();
}

void PodWorker::refresh_names() {
  if (!supervisor_) return;
  const auto written = volumes_.write_hosts(*pod_);
  if (written) return;
  services_.log.warning("Could not update the Service names in a pod's /etc/hosts",
                        {{"pod", pod_->metadata.key().text()}, {"error", written.error().message}});
}

// A container's image is all of it that may change while it runs; and `kubectl debug` adds some.
void PodWorker::note_images() {
  PodSpec wanted = read_pod_spec(*pod_);
  for (std::size_t i = 0; i < states_.size() && i < wanted.containers.size(); ++i) {
    if (spec_.containers[i].image == wanted.containers[i].image) continue;
    spec_.containers[i].image = wanted.containers[i].image;
    if (!states_[i].running()) continue;
    states_[i].unhealthy =
        fmt::format("Container {} definition changed, will be restarted", spec_.containers[i].name);
  }
  while (states_.size() < std::min(wanted.containers.size(), states_.capacity())) {
    spec_.containers.push_back(std::move(wanted.containers[states_.size()]));
    states_.emplace_back();
  }
}

Task<> PodWorker::end() {
  closing_ = true;
  if (spec_.shutdown_grace)
    deletion_deadline_ = std::min(end_deadline(), services_.clock.now() + *spec_.shutdown_grace);
  for (const auto& [container, drain] : drains_) drain->interrupt();
  poke();
  SteadyTime check_at = services_.clock.now() + kFrozenCheckPeriod;
  while (supervisor_ || ending_supervisor_) {
    co_await wait(version_, check_at);
    if (services_.clock.now() < check_at) continue;
    const bool is_frozen = co_await is_supervisor_frozen();
    if (is_frozen) break;
    check_at = services_.clock.now() + kFrozenCheckPeriod;
  }
  // The next node should know how they ended; but nobody waits long for an API server.
  const SteadyTime enough = services_.clock.now() + kLastStatusLimit;
  while (!status_.written() && services_.clock.now() < enough) co_await wait(version_, enough);
}

Task<bool> PodWorker::is_supervisor_frozen() {
  const auto found = co_await services_.runtime.find(folder_);
  if (!found) co_return false;
  const auto runs =
      co_await with_timeout(services_.clock, kSupervisorAnswerLimit, "runs", (*found)->next_runs());
  co_return !runs && runs.error().kind == Error::Kind::kTimeout;
}

Task<> PodWorker::stop() {
  co_await tasks_.stop();
}

const ContainerState* PodWorker::find(std::string_view container) const {
  for (std::size_t i = 0; i < states_.size(); ++i) {
    if (spec_.containers[i].name == container) return &states_[i];
  }
  return nullptr;
}

void PodWorker::poke() {
  ++version_;
  changed_.notify_all();
}

Task<> PodWorker::wait(std::uint64_t seen, std::optional<SteadyTime> until) {
  while (version_ == seen && (!until || services_.clock.now() < *until)) {
    const Alarm alarm(services_.clock, until, changed_);
    co_await changed_.wait();
  }
}

Async<> PodWorker::run() {
  CO_CHECK(co_await adopt());
  while (!finished_) {
    const std::uint64_t seen = version_;
    if (deleting()) facts_.goal = PodGoal::kEnd;
    check_deadline();
    PodPlan plan = plan_pod(spec_, states_, goal(), services_.clock.now());
    carry_out(plan);
    report();
    if (plan.ended) co_await conclude();
    if (active_until_ && facts_.goal == PodGoal::kRun)
      plan.look_again = std::min(plan.look_again.value_or(*active_until_), *active_until_);
    if (!finished_) co_await wait(seen, plan.look_again);
  }
  shared_.finished(pod_->metadata.uid);
  co_return Result<>{};
}

void PodWorker::check_deadline() {
  if (!active_until_ || services_.clock.now() < *active_until_) return;
  if (facts_.goal == PodGoal::kEnd) return;
  fail_pod("DeadlineExceeded", "Pod was active on the node longer than the specified deadline");
}

void PodWorker::carry_out(const PodPlan& plan) {
  for (const std::size_t index : plan.stop) {
    states_[index].work = ContainerState::Work::kStopping;
    tasks_.spawn("stop " + spec_.containers[index].name, stop_container(index));
  }
  if (plan.start) {
    states_[*plan.start].work = ContainerState::Work::kStarting;
    tasks_.spawn("start " + spec_.containers[*plan.start].name, start_container(*plan.start));
  }
}

void PodWorker::report() {
  // While it waits for its restart, a container says so.
  for (std::size_t i = 0; i < states_.size(); ++i) {
    ContainerState& state = states_[i];
    if (!state.ended() || state.work != ContainerState::Work::kNone || state.retry_at) continue;
    const auto when = restart_time(state);
    const bool waits =
        when && *when > services_.clock.now() && restarts(spec_.containers[i], state);
    const bool told = state.waiting_reason == "CrashLoopBackOff";
    if (!waits || told || goal() == PodGoal::kEnd) continue;
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(state.back_off).count();
    const std::string length = seconds < 60 ? fmt::format("{}s", seconds)
                                            : fmt::format("{}m{}s", seconds / 60, seconds % 60);
    state.waiting_reason = "CrashLoopBackOff";
    state.waiting_message = fmt::format("back-off {} restarting failed container={} pod={}", length,
                                        spec_.containers[i].name, pod_text(*pod_));
    tell(Tone::kWarning, "BackOff",
         fmt::format("Back-off restarting failed container {} in pod {}", spec_.containers[i].name,
                     pod_text(*pod_)));
  }
  if (gone_) return;
  facts_.supervised = supervisor_ != nullptr;
  json::object status = report_pod(*pod_, spec_, states_, facts_, services_.clock.wall());
  status_.want({{"apiVersion", "v1"},
                {"kind", "Pod"},
                {"metadata", json::object{{"namespace", pod_->metadata.ns},
                                          {"name", pod_->metadata.name},
                                          {"uid", pod_->metadata.uid}}},
                {"status", std::move(status)}});
}

// ---- what was before ----

Async<> PodWorker::adopt() {
  if (pod_->status.is_object()) {
    const auto started = parse_time(text_in(pod_->status.get_object(), "startTime"));
    if (started) facts_.started = *started;
    if (text_in(pod_->status.get_object(), "phase") == "Failed") {
      facts_.reason = text_in(pod_->status.get_object(), "reason");
      facts_.message = text_in(pod_->status.get_object(), "message");
      if (!facts_.reason.empty()) facts_.goal = PodGoal::kEnd;
    }
  }
  if (!facts_.started) facts_.started = services_.clock.wall();
  if (deleting()) facts_.goal = PodGoal::kEnd;
  auto found = co_await services_.runtime.find(folder_);
  std::vector<shim::RunStatus> runs;
  if (found) {
    auto known = co_await (*found)->next_runs();
    if (known) {
      runs = *std::move(known);
      supervisor_ = *std::move(found);
      tasks_.spawn("follow its containers", follow_runs(supervisor_));
    }
  }
  if (!supervisor_) runs = unreported_runs(services_.files, folder_, pod_->status);
  for (std::size_t i = 0; i < states_.size(); ++i) adopt_container(i, runs);
  runs_ = std::move(runs);
  if (spec_.active_deadline) {
    const Duration active = services_.clock.wall() - *facts_.started;
    active_until_ = services_.clock.now() + (*spec_.active_deadline - active);
  }
  co_return Result<>{};
}

void PodWorker::adopt_container(std::size_t index, const std::vector<shim::RunStatus>& runs) {
  const std::string& name = spec_.containers[index].name;
  ContainerState& state = states_[index];
  state = state_from_status(pod_->status, name);
  if (const auto gpus = services_.files.read(folder_ + "/gpus." + name))
    shared_.gpus.adopt(pod_->metadata.uid + "/" + name, *gpus);
  const shim::RunStatus* latest = nullptr;
  for (const shim::RunStatus& run : runs) {
    if (run.name == name && (latest == nullptr || run.attempt > latest->attempt)) latest = &run;
  }
  const auto steady = [this](WallTime time) {
    const Duration ago = services_.clock.wall() - time;
    return services_.clock.now() - std::max(ago, Duration::zero());
  };
  if (latest != nullptr) {
    const bool known = state.run && state.run->id == latest->id;
    if (!known && state.ended()) state.previous = state.run;
    if (!known) state.started = state.ready = false;
    state.run = ContainerRun{.id = latest->id,
                             .attempt = latest->attempt,
                             .running = true,
                             .started = WallTime(Duration(latest->started_ns))};
    state.started_at = steady(state.run->started);
    begin_run(index);
    if (!latest->running) note_end(index, *latest);
  } else if (state.running()) {
    state.run->running = false;
    state.run->finished = services_.clock.wall();
    state.run->exit_code = kLostExitCode;
    state.run->reason = "ContainerStatusUnknown";
    state.run->message = "The container could not be located when the node started again";
  }
  if (state.ended()) state.ended_at = steady(state.run->finished);
  // One that ended with the node's own end starts at once.
  const bool held_back = state.running() || state.waiting_reason == "CrashLoopBackOff";
  const std::int64_t restarts = state.run && held_back ? state.run->attempt : 0;
  for (std::int64_t i = 0; i < std::min<std::int64_t>(restarts, 10); ++i)
    state.back_off = next_back_off({.back_off = state.back_off});
}

// ---- the end ----

// All containers have ended for good.
Task<> PodWorker::conclude() {
  if (supervisor_) {
    const auto supervisor = std::exchange(supervisor_, nullptr);
    ending_supervisor_ = true;
    const auto ended = co_await supervisor->end();
    ending_supervisor_ = false;
    if (!ended) {
      services_.log.warning(
          "A pod's supervisor did not stop cleanly",
          {{"pod", pod_->metadata.key().text()}, {"error", ended.error().message}});
    }
    shared_.gpus.release(pod_->metadata.uid);
    poke();
  } else if (gone_) {
    auto remove = [this] -> Result<> {
      CHECK_OK(volumes_.remove_memory());
      return services_.folders.remove(folder_);
    };
    const auto removed = co_await offload(services_.offload, std::move(remove));
    if (!removed) {
      services_.log.warning(
          "Could not remove the files of a pod",
          {{"pod", pod_->metadata.key().text()}, {"error", removed.error().message}});
    }
    finished_ = true;
  } else if (pod_->metadata.deleting() && status_.written()) {
    co_await remove_object();
  }
}

Task<> PodWorker::remove_object() {
  const client::RemoveOptions options{.uid = pod_->metadata.uid, .grace_period_s = 0};
  const auto removed =
      co_await services_.client.remove(PodObject::kType, pod_->metadata.key(), options);
  if (removed || removed.error().kind == Error::Kind::kNotFound ||
      removed.error().kind == Error::Kind::kConflict) {
    // The informer tells when it is gone; finalizers may keep it for a while.
    const std::uint64_t seen = version_;
    if (!gone_) co_await wait(seen, std::nullopt);
    co_return;
  }
  services_.log.warning("Cannot remove a pod that has ended; trying again",
                        {{"pod", pod_->metadata.key().text()}, {"error", removed.error().message}});
  co_await services_.clock.sleep_for(kRemoveRetry);
  poke();
}

SteadyTime PodWorker::end_deadline() const {
  const SteadyTime usual = services_.clock.now() + spec_.grace;
  return deletion_deadline_ ? *deletion_deadline_ : usual;
}

// ---- words ----

void PodWorker::tell(Tone tone, std::string reason, std::string note) {
  const auto type =
      tone == Tone::kNormal ? runtime::EventType::kNormal : runtime::EventType::kWarning;
  services_.events.record(kube::reference_to(PodObject::kType, pod_->metadata), type,
                          std::move(reason), std::move(note), "Run");
}

void PodWorker::fail_pod(std::string reason, std::string message) {
  tell(Tone::kWarning, reason, message);
  facts_.reason = std::move(reason);
  facts_.message = std::move(message);
  facts_.goal = PodGoal::kEnd;
  poke();
}

}  // namespace dynamod::node
