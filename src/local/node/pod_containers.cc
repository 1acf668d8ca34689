// What a pod's worker does with single containers: start, watch, probe, stop.
#include <algorithm>
#include <csignal>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/system/clock_jumps.h"
#include "base/text/utf8.h"
#include "kube/quantity.h"
#include "local/node/engine_hook.h"
#include "local/node/leftover_pods.h"
#include "local/node/log_reader.h"
#include "local/node/pod_worker.h"
#include "protocol/lora/log_excerpt.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::node {

namespace {

using Work = ContainerState::Work;

constexpr int kStartFailedCode = 128;                         // as containerd says it
constexpr Duration kStartRetry = std::chrono::seconds(2);     // when a volume is not there yet
constexpr Duration kKillRetry = std::chrono::seconds(10);     // a process in the kernel's hands
constexpr Duration kAfterPreStop = std::chrono::seconds(2);   // kubelet's least grace after it
constexpr Duration kVolumePeriod = std::chrono::seconds(20);  // kubelet: up to a minute
constexpr std::size_t kMessageMax = 4096;                     // as kubelet reads
constexpr std::int64_t kLastLines = 80;
constexpr std::size_t kLastLinesMax = 2048;
constexpr std::int64_t kCauseLines = 1000;  // vLLM prints several tracebacks after the cause
constexpr std::int64_t kLogsKept = 2;       // of the latest run and one before

std::int64_t wanted_gpus(const ContainerSpec& container) {
  const json::object& limits = object_at(container.json, "resources.limits");
  const json::value* gpus = value_in(limits, "nvidia.com/gpu");
  if (gpus == nullptr) return 0;
  if (gpus->is_string())
    return kube::Quantity::parse(gpus->get_string()).value_or(kube::Quantity()).value();
  return integer_in(limits, "nvidia.com/gpu");
}

std::string new_run_id(Rng& rng) {
  std::string id;
  for (int i = 0; i < 4; ++i) id += fmt::format("{:016x}", rng.next());
  return id;
}

}  // namespace

// ---- start ----

Async<> PodWorker::start_container(std::size_t index) {
  const auto tried = co_await try_start(index);
  if (!tried) put_off(index, {"", tried.error().message});
  states_[index].work = Work::kNone;
  poke();
  co_return Result<>{};
}

Async<> PodWorker::try_start(std::size_t index) {
  const ContainerSpec& spec = spec_.containers[index];
  ContainerState& state = states_[index];
  state.retry_at.reset();
  CO_CHECK(co_await ensure_supervisor());
  const std::string owner = pod_->metadata.uid + "/" + spec.name;
  std::vector<std::int64_t> preferred;
  if (shared_.options.engines != nullptr && shared_.options.gpus > 1 && wanted_gpus(spec) > 0)
    preferred = co_await shared_.options.engines->preferred_gpus();
  CO_TRY(std::string gpus, shared_.gpus.take(owner, wanted_gpus(spec), std::move(preferred)));
  if (!gpus.empty()) CO_CHECK(services_.folders.fill(folder_ + "/gpus." + spec.name, gpus));
  if (!state.run && state.waiting_message.empty()) report_missing_runtime(spec);
  LaunchInput input{.pod = pod_,
                    .container = index,
                    .attempt = state.run ? state.run->attempt + 1 : 0,
                    .run_id = new_run_id(services_.rng),
                    .gpus = std::move(gpus)};
  Launch launch = co_await launcher_.prepare(std::move(input));
  if (!launch.problem.message.empty()) {
    put_off(index, launch.problem);
    co_return Result<>{};
  }
  if (deleting()) co_return Result<>{};
  if (!state.run) tell_image(spec);
  for (const std::string& note : launch.notes)
    tell(note.starts_with("warning") ? Tone::kWarning : Tone::kNormal, "EngineSettings", note);
  const shim::StartRequest request = std::move(launch.request);
  const auto supervisor = supervisor_;
  if (!supervisor) co_return fail(Error::Kind::kUnavailable, "the pod's supervisor has gone");
  const auto started = co_await supervisor->start(request);
  if (!started && started.error().kind != Error::Kind::kInvalid) co_return started;
  note_start(index, request, started);
  if (started && spec.post_start) co_return co_await run_post_start(index);
  co_return Result<>{};
}

Async<> PodWorker::ensure_supervisor() {
  if (supervisor_) co_return Result<>{};
  for (const auto* name : {"", "/logs", "/stage", "/work", "/ends"})
    CO_CHECK(services_.folders.make(folder_ + name, 0700));
  CO_CHECK(write_pod_record(services_.folders, folder_, pod_->metadata,
                            spec_.shutdown_grace.value_or(spec_.grace)));
  CO_TRY(supervisor_, co_await services_.runtime.create(folder_));
  runs_.clear();
  tasks_.spawn("follow its containers", follow_runs(supervisor_));
  poke();
  co_return Result<>{};
}

// It cannot even be tried: the container waits, and says why.
void PodWorker::put_off(std::size_t index, const LaunchProblem& problem) {
  ContainerState& state = states_[index];
  const bool news = state.waiting_message != problem.message;
  state.waiting_reason = problem.reason;
  state.waiting_message = problem.message;
  state.retry_at = services_.clock.now() + kStartRetry;
  if (!news) return;
  if (problem.reason.empty()) {
    tell(Tone::kWarning, "FailedMount", problem.message);
  } else {
    tell(Tone::kWarning, "Failed", "Error: " + problem.message);
  }
}

void PodWorker::note_start(std::size_t index, const shim::StartRequest& request,
                           const Result<>& started) {
  ContainerState& state = states_[index];
  if (state.ended()) {
    state.back_off = next_back_off(state);
    state.previous = std::exchange(state.run, std::nullopt);
  }
  state.waiting_reason.clear();
  state.waiting_message.clear();
  state.started_at = services_.clock.now();
  state.ended_at.reset();
  const WallTime now = services_.clock.wall();
  state.run =
      ContainerRun{.id = request.id, .attempt = request.attempt, .running = true, .started = now};
  tell(Tone::kNormal, "Created", "Container created");
  if (started) {
    tell(Tone::kNormal, "Started", "Container started");
    begin_run(index);
    note_runs();  // it may have ended already
  } else {
    state.run->running = false;
    state.run->finished = now;
    state.run->exit_code = kStartFailedCode;
    state.run->reason = "StartError";
    state.run->message = started.error().message;
    state.ended_at = services_.clock.now();
    tell(Tone::kWarning, "Failed", "Error: " + started.error().message);
  }
  if (request.attempt < kLogsKept) return;
  const std::string old = fmt::format("{}.{}.", request.name, request.attempt - kLogsKept);
  for (const std::string& name :
       services_.folders.list(folder_ + "/logs").value_or(std::vector<std::string>())) {
    if (name.starts_with(old)) (void)services_.folders.remove(folder_ + "/logs/" + name);
  }
}

// A run goes on: from its start here, or found when the node started again.
void PodWorker::begin_run(std::size_t index) {
  const ContainerSpec& spec = spec_.containers[index];
  ContainerState& state = states_[index];
  state.unhealthy.clear();
  state.unhealthy_grace.reset();
  if (!spec.startup) state.started = true;
  if (!spec.readiness) state.ready = state.started;
  probes_.start(index, spec, target_of(index), *state.started_at);
}

ProbeTarget PodWorker::target_of(std::size_t index) const {
  return {place_.pod_ip, states_[index].run->id, supervisor_};
}

Async<> PodWorker::run_post_start(std::size_t index) {
  const Handler hook = *spec_.containers[index].post_start;
  const ProbeAnswer answer =
      co_await shared_.prober.ask(hook, target_of(index), std::chrono::hours(1));
  if (answer.success || !states_[index].running()) co_return Result<>{};
  tell(Tone::kWarning, "FailedPostStartHook", "PostStartHook failed");
  states_[index].unhealthy = "FailedPostStartHook";
  co_return Result<>{};
}

// Comes before the start, which may fail for lack of the runtime.
void PodWorker::report_missing_runtime(const ContainerSpec& container) {
  const std::vector<ImageMapping>& images = shared_.options.images;
  const ImageMapping* missing = find_mapping(images, container.image);
  if (missing == nullptr || find_mapping(images, container.image, services_.files) != nullptr)
    return;
  tell(Tone::kWarning, "RuntimeNotInstalled",
       fmt::format(
           "Container {} needs an environment for image {}: run `{}`. Its next start uses it",
           container.name, container.image, missing->install_command));
}

// Says what is true of an image that nobody pulls.
void PodWorker::tell_image(const ContainerSpec& container) {
  const ImageMapping* mapping =
      find_mapping(shared_.options.images, container.image, services_.files);
  if (mapping == nullptr) {
    tell(Tone::kNormal, "ImageNotPulled",
         fmt::format("Container {} runs its command on this machine as it is: images are not "
                     "pulled, and the image map has nothing for {}",
                     container.name, container.image));
  } else {
    tell(Tone::kNormal, "ImageMapped",
         fmt::format(
             "Container {} runs on this machine in {}, which stands for image {}", container.name,
             mapping->virtualenv.empty() ? "the environment of the image map" : mapping->virtualenv,
             container.image));
  }
}

// ---- runs ----

Async<> PodWorker::follow_runs(std::shared_ptr<PodSupervisor> supervisor) {
  for (;;) {
    auto runs = co_await supervisor->next_runs();
    if (supervisor != supervisor_) co_return Result<>{};  // it was told to end
    if (!runs) break;
    runs_ = *std::move(runs);
    note_runs();
    poke();
  }
  supervisor_.reset();
  note_loss();
  poke();
  co_return Result<>{};
}

void PodWorker::note_runs() {
  for (std::size_t i = 0; i < states_.size(); ++i) {
    if (!states_[i].running()) continue;
    const auto run = std::ranges::find(runs_, states_[i].run->id, &shim::RunStatus::id);
    if (run != runs_.end() && !run->running) note_end(i, *run);
  }
}

void PodWorker::note_end(std::size_t index, const shim::RunStatus& run) {
  ContainerState& state = states_[index];
  state.run->running = false;
  state.run->finished = WallTime(Duration(run.finished_ns));
  state.run->exit_code = static_cast<int>(run.exit_code);
  state.run->reason = run.out_of_memory ? "OOMKilled" : run.exit_code == 0 ? "Completed" : "Error";
  state.ended_at = services_.clock.now();
  state.started = false;
  state.ready = false;
  state.unhealthy.clear();
  note_last_words(index);
}

// The termination message; and what is often behind an end here and never in a cluster.
void PodWorker::note_last_words(std::size_t index) {
  const ContainerSpec& spec = spec_.containers[index];
  ContainerRun& run = *states_[index].run;
  const std::string file = termination_file(folder_, spec, run.attempt);
  if (!file.empty())
    run.message = services_.folders.read_at(file, 0, kMessageMax).value_or(std::string());
  if (run.exit_code == 0) return;
  const auto last_lines = [&](std::int64_t count) {
    kube::LogQuery query;
    query.tail_lines = count;
    PodLogReader::Source source{
        folder_ + "/logs", fmt::format("{}.{}", spec.name, run.attempt), {}};
    return PodLogReader(services_.folders, services_.clock, std::move(source), query).rest();
  };
  std::string lines = last_lines(kLastLines);
  if (lines.size() > kLastLinesMax) lines.erase(0, lines.size() - kLastLinesMax);
  const bool wanted = text_in(spec.json, "terminationMessagePolicy") == "FallbackToLogsOnError";
  if (run.message.empty() && wanted) {
    // A kubelet keeps only the end, which may say no more than "See root cause above".
    const std::string cause = lora::cause_before(lines, last_lines(kCauseLines));
    run.message = (cause.empty() ? "" : cause + "\n...\n") + replace_invalid_utf8(lines);
  }
  if (!lines.contains("ddress already in use")) return;
  tell(
      Tone::kWarning, "PortTaken",
      fmt::format("Container {} found its port taken: pods share the ports of this machine. Let it "
                  "bind to the pod's own address, {} (status.podIP), or give it another port",
                  spec.name, place_.pod_ip));
}

// Ended runs that the API server knows of, or that newer ones have replaced.
void PodWorker::forget_runs() {
  if (!supervisor_ || !status_.written()) return;
  // A run can end before the answer to its start is read, and is in no state until then. If it were
  // forgotten, its container would count as running for ever.
  if (std::ranges::count(states_, Work::kStarting, &ContainerState::work) > 0) return;
  std::erase_if(runs_, [this](const shim::RunStatus& run) {
    const bool current = std::ranges::any_of(
        states_, [&](const ContainerState& state) { return state.run && state.run->id == run.id; });
    if (run.running || current) return false;
    tasks_.spawn("forget a run", supervisor_->forget(run.id));
    return true;
  });
}

// The supervisor was killed, and everything it kept.
void PodWorker::note_loss() {
  for (std::size_t i = 0; i < states_.size(); ++i) {
    if (!states_[i].running()) continue;
    const shim::RunStatus run{.finished_ns = services_.clock.wall().time_since_epoch().count(),
                              .exit_code = 128 + SIGKILL};
    note_end(i, run);
    states_[i].run->message = "The pod's supervisor was killed";
  }
}

Async<> PodWorker::keep_volumes() {
  base::ClockJumps jumps(services_.clock);  // after one, the pod's tokens may be invalid
  for (;;) {
    co_await jumps.sleep_for(kVolumePeriod);
    if (!supervisor_ || facts_.goal == PodGoal::kEnd) continue;
    const PodPtr pod = pod_;
    const auto refreshed = co_await volumes_.refresh(pod);
    if (!refreshed) {
      services_.log.warning(
          "Could not update a volume; it keeps its old files",
          {{"pod", pod->metadata.key().text()}, {"error", refreshed.error().message}});
    }
    const auto overflow = co_await volumes_.overflow(pod);
    if (!overflow || !*overflow) continue;
    fail_pod("Evicted", fmt::format("Usage of EmptyDir volume \"{}\" exceeds the limit \"{}\". ",
                                    (*overflow)->volume, (*overflow)->limit));
  }
}

// ---- probes ----

PodProbes::Callbacks PodWorker::probe_callbacks() {
  return {.running =
              [this](std::size_t index, const std::string& run_id) {
                return states_[index].running() && states_[index].run->id == run_id;
              },
          .started = [this](std::size_t index) { return states_[index].started; },
          .decided = [this](const PodProbes::Verdict& verdict) { on_probe(verdict); },
          .failed =
              [this](std::size_t index, ProbeKind kind, const std::string& output) {
                if (states_[index].work == Work::kStopping) return;
                tell(Tone::kWarning, "Unhealthy",
                     fmt::format("{} probe failed: {}", to_string(kind), output));
              }};
}

void PodWorker::on_probe(const PodProbes::Verdict& verdict) {
  const ContainerSpec& spec = spec_.containers[verdict.container];
  ContainerState& state = states_[verdict.container];
  if (verdict.kind == ProbeKind::kReadiness) {
    state.ready = verdict.success;
  } else if (!verdict.success) {
    if (facts_.goal == PodGoal::kEnd) return;
    const bool startup = verdict.kind == ProbeKind::kStartup;
    state.unhealthy = fmt::format("Container {} failed {} probe, will be restarted", spec.name,
                                  startup ? "startup" : "liveness");
    state.unhealthy_grace = spec.probe(verdict.kind)->grace;
  } else if (verdict.kind == ProbeKind::kStartup) {
    state.started = true;
    if (!spec.readiness) state.ready = true;
  }
  poke();
}

// ---- stop ----

Async<> PodWorker::stop_container(std::size_t index) {
  const ContainerSpec& spec = spec_.containers[index];
  const ContainerState& state = states_[index];
  const std::string run_id = state.run->id;
  SteadyTime deadline = end_deadline();
  if (!state.unhealthy.empty() && state.unhealthy_grace)
    deadline = services_.clock.now() + *state.unhealthy_grace;
  tell(Tone::kNormal, "Killing",
       state.unhealthy.empty() ? "Stopping container " + spec.name : state.unhealthy);
  // An agent's drain waits until its adapters have moved, and none will when the whole node stops.
  const bool is_drain = spec.pre_stop && spec.pre_stop->path.starts_with(placement::kDrainPath);
  // A later deletion with a shorter grace period interrupts a drain, which then begins again.
  while (spec.pre_stop && !(is_drain && closing_) && deadline > services_.clock.now()) {
    const Duration limit = deadline - services_.clock.now();
    const auto interruption = std::make_shared<Interruption>();
    if (is_drain) drains_[index] = interruption;
    (void)co_await interruptible<void>(interruption, run_pre_stop(index, limit));
    deadline = std::max(std::min(deadline, end_deadline()), services_.clock.now() + kAfterPreStop);
    if (!interruption->interrupted()) break;
  }
  co_await end_by(index, run_id, deadline);
  states_[index].work = Work::kNone;
  poke();
  co_return Result<>{};
}

Async<> PodWorker::run_pre_stop(std::size_t index, Duration limit) {
  const Handler hook = *spec_.containers[index].pre_stop;
  const ProbeAnswer answer = co_await shared_.prober.ask(hook, target_of(index), limit);
  if (!answer.success) tell(Tone::kWarning, "FailedPreStopHook", "PreStopHook failed");
  co_return Result<>{};
}

// SIGTERM, and SIGKILL when the time has come; a deletion may bring it nearer.
Task<> PodWorker::end_by(std::size_t index, std::string run_id, SteadyTime deadline) {
  const auto goes_on = [this, index, &run_id] {
    return supervisor_ && states_[index].running() && states_[index].run->id == run_id;
  };
  int number = SIGTERM;
  while (goes_on()) {
    const SteadyTime now = services_.clock.now();
    if (deletion_deadline_) deadline = std::min(deadline, *deletion_deadline_);
    if (now >= deadline) number = SIGKILL;
    if (number != 0) {
      const auto supervisor = supervisor_;
      (void)co_await supervisor->signal(run_id, number);
    }
    const std::uint64_t seen = version_;
    if (!goes_on()) break;
    co_await wait(seen, number == SIGKILL ? now + kKillRetry : deadline);
    number = 0;
  }
}

}  // namespace dynamod::node
