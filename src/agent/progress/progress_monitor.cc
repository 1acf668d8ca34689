// The checks run as tasks of their own, so an engine that does not answer cannot delay a judgement.
#include "agent/progress/progress_monitor.h"

#include <algorithm>
#include <string>
#include <utility>

namespace dynamod::agent {

namespace {

constexpr Duration kJudgePeriod = std::chrono::milliseconds(500);
constexpr Duration kSamplePeriod = std::chrono::seconds(1);
// An idle engine is sampled only to notice that it has been paused.
constexpr Duration kIdleSamplePeriod = std::chrono::seconds(3);
// SGLang calls itself unhealthy when a health check has waited for 20 s, so not before this.
constexpr Duration kUnhealthyAfterMin = std::chrono::seconds(15);

}  // namespace

ProgressMonitor::ProgressMonitor(const Services& services, const ProgressOptions& options)
    : services_(services),
      adapters_(services.agent.adapters()),
      limits_(options.limits),
      watched_(services.carried),
      checks_(services.keyed, options.engine, options.kind),
      sampled_at_(services.clock.now()),
      tasks_(services.executor) {}

void ProgressMonitor::start() {
  publish(judgement_);
  tasks_.spawn("judge the engine's progress", judge_forever());
}

Async<> ProgressMonitor::judge_forever() {
  for (;;) {
    co_await services_.clock.sleep_for(kJudgePeriod);
    const ProgressEvidence evidence = take_evidence();
    const Judgement before = judgement_;
    judgement_ = judge_progress(before, evidence, limits_, services_.clock.now());
    if (judgement_.state != before.state || judgement_.wants_restart != before.wants_restart) {
      publish(before);
    }
    // An engine that is stopping closes its port first, and then finishes its requests.
    const bool is_finishing = !evidence.is_up && services_.agent.is_draining();
    if (judgement_.ends_requests && !is_finishing) watched_.end_unanswered();
    if (evidence.is_up) start_checks();
  }
}

ProgressEvidence ProgressMonitor::take_evidence() {
  const SteadyTime now = services_.clock.now();
  const WatchedTransport::Activity activity = watched_.take_activity();
  const bool is_up = adapters_.is_engine_up();
  if (!is_up) {
    found_ = {};
    counters_.reset();
    checks_.note_restart();
  }
  if (activity.has_output) {
    output_at_ = now;
    found_.has_progressed = true;
    found_.counters = CounterTrend::kUnknown;
    counters_.reset();  // this output has moved them, which must not count a second time
  }
  ProgressEvidence evidence =
      std::exchange(found_, {.is_paused = found_.is_paused, .counters = found_.counters});
  evidence.is_up = is_up;
  evidence.work = current_work(activity.has_abandoned);
  if (probing_since_ && now - *probing_since_ >= kProbeGrace) {
    evidence.probe = ProbeState::kUnanswered;
  }
  return evidence;
}

EngineWork ProgressMonitor::current_work(bool has_abandoned) const {
  const auto has_call = [](const auto& entry) { return entry.second->has_call(); };
  if (watched_.running() > 0 || std::ranges::any_of(adapters_.slots().table().all(), has_call)) {
    return EngineWork::kRunning;
  }
  return has_abandoned || adapters_.has_failed_poll() ? EngineWork::kAbandoned : EngineWork::kNone;
}

void ProgressMonitor::start_checks() {
  const SteadyTime now = services_.clock.now();
  if (judgement_.wants_probe && !probing_since_ && now >= next_probe_at_) {
    probing_since_ = now;
    tasks_.spawn("probe the engine", probe());
  }
  if (!sampled_at_) return;
  // Requests that continue after a pause must not keep its end from being noticed.
  const bool is_paused = judgement_.state == EngineProgress::kPaused;
  const SteadyTime known_at = is_paused ? *sampled_at_ : std::max(*sampled_at_, output_at_);
  const bool is_idle = !is_paused && !judgement_.waiting_since;
  if (now - known_at < (is_idle ? kIdleSamplePeriod : kSamplePeriod)) return;
  sampled_at_.reset();
  tasks_.spawn("read the engine's counters", sample());
}

// It continues after other progress, because SGLang stays unready until a health check succeeds.
Async<> ProgressMonitor::probe() {
  const std::string model = adapters_.base_name_for(adapters_.options().base_model);
  ProbeResult result = co_await checks_.probe(model);
  while (result == ProbeResult::kUnanswered) {
    co_await services_.clock.sleep_for(kJudgePeriod);
    result = co_await checks_.probe(model);
  }
  probing_since_.reset();
  if (result == ProbeResult::kAnswered) {
    found_.has_progressed = true;
  } else {
    found_.probe = ProbeState::kRefused;
    next_probe_at_ = services_.clock.now() + kProbeAfter;
    adapters_.request_poll();  // it may have ended
  }
  co_return Result<>();
}

Async<> ProgressMonitor::sample() {
  const std::optional<EngineCounters> counters = co_await checks_.read_counters();
  found_.counters = counters ? CounterTrend::kUnknown : CounterTrend::kSilent;
  if (counters && counters->cache_tokens > 0)
    adapters_.work().meter().set_cache_tokens(counters->cache_tokens);
  if (counters && counters->tokens) {
    if (counters_ && counters_ != counters) found_.has_progressed = true;
    found_.counters = CounterTrend::kStill;
    counters_ = counters;
  }
  if (!counters || counters->is_asleep) {
    found_.is_paused = counters.has_value();
  } else {
    const SteadyTime now = services_.clock.now();
    const bool is_healthy =
        now - std::min(adapters_.healthy_at(), probing_since_.value_or(now)) < kUnhealthyAfterMin;
    const PauseReport report = co_await checks_.read_pause();
    if (report == PauseReport::kRunning) found_.is_paused = false;
    if (report == PauseReport::kPaused) found_.is_paused = true;
    if (report == PauseReport::kPausedOrUnhealthy && is_healthy) found_.is_paused = true;
  }
  sampled_at_ = services_.clock.now();
  co_return Result<>();
}

void ProgressMonitor::publish(const Judgement& before) {
  using enum EngineProgress;
  adapters_.set_progress({judgement_.state, judgement_.wants_restart});
  for (const EngineProgress state : {kNormal, kSuspect, kStalled, kPaused}) {
    services_.metrics
        .gauge("dynamod_agent_engine_progress", "1 for the current state of the engine's progress.",
               {{"state", std::string(to_string(state))}})
        .set(state == judgement_.state ? 1 : 0);
  }
  if (judgement_.state != before.state) log_state();
  if (judgement_.wants_restart) {
    services_.log.error(
        "The engine is still stalled, and /engine/live now fails; restart the engine if it has no "
        "liveness probe");
  }
}

void ProgressMonitor::log_state() const {
  const Log& log = services_.log;
  switch (judgement_.state) {
    case EngineProgress::kNormal:
      if (adapters_.is_engine_up()) log.info("The engine is back in service");
      return;
    case EngineProgress::kSuspect:
      return log.warning(
          "The engine is suspect: it has work and shows no progress; gateways prefer other "
          "workers");
    case EngineProgress::kStalled:
      return log.error(
          "The engine is stalled and gets no requests; check its log, or raise --stall-limit if "
          "one step can take this long",
          {{"cause", found_.counters == CounterTrend::kSilent ? "its HTTP server does not answer"
                                                              : "its token counters stand still"}});
    case EngineProgress::kPaused:
      return log.info("The engine is paused or asleep, and gets no requests");
  }
}

}  // namespace dynamod::agent
