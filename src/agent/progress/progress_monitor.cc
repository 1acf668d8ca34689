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
// One reading shows whether an engine that has always had output has several ranks.
constexpr Duration kFirstSampleDelayMax = std::chrono::seconds(30);
constexpr Duration kCountersLimit = std::chrono::seconds(5);
// SGLang calls itself unhealthy when a health check has waited for 20 s, so not before this.
constexpr Duration kUnhealthyAfterMin = std::chrono::seconds(15);

std::string cause_of_stall(CounterTrend counters, worker::Rank rank) {
  if (counters == CounterTrend::kSilent) return "its HTTP server does not answer";
  if (!rank) return "its token counters stand still";
  return "the token counters of its data-parallel rank " + std::to_string(*rank) + " stand still";
}

}  // namespace

ProgressMonitor::ProgressMonitor(const Services& services, const ProgressOptions& options)
    : services_(services),
      adapters_(services.agent.adapters()),
      limits_(options.limits),
      watched_(services.carried, adapters_.slots().probe_gate(), [this] { on_output(); }),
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
    judge();
  }
}

void ProgressMonitor::judge() {
  const SteadyTime now = services_.clock.now();
  const ProgressEvidence evidence = take_evidence();
  const Judgement before = judgement_;
  judgement_ = judge_progress(before, evidence, limits_, now);
  const Duration silence = now - before.waiting_since.value_or(now);
  if (evidence.has_progressed && silence >= kProbeAfter && before.state != EngineProgress::kStalled)
    adapters_.work().meter().note_silence(silence, now);
  if (judgement_.state != before.state || judgement_.wants_restart != before.wants_restart) {
    publish(before);
  }
  // An engine that is stopping closes its port first, and then finishes its requests.
  const bool is_finishing = !evidence.is_up && services_.agent.is_draining();
  if (judgement_.ends_requests && !is_finishing) watched_.end_unanswered();
  if (evidence.is_up) start_checks();
}

// The next turn of a conversation may follow its answer at once, and must find the worker healthy.
void ProgressMonitor::on_output() {
  const SteadyTime now = services_.clock.now();
  const bool was_silent = now - judgement_.waiting_since.value_or(now) >= kProbeAfter;
  if (was_silent && !stuck_rank_ && adapters_.is_engine_up()) judge();
}

ProgressEvidence ProgressMonitor::take_evidence() {
  const SteadyTime now = services_.clock.now();
  const WatchedTransport::Activity activity = watched_.take_activity();
  const bool is_up = adapters_.is_engine_up();
  if (!is_up) {
    found_ = {};
    counters_.reset();
    seen_.reset();
    stuck_rank_.reset();
    checks_.note_restart();
    services_.engine_metrics.note_restart();
  }
  if (activity.has_output) output_at_ = now;
  if (activity.has_output && !stuck_rank_) {
    found_.has_progressed = true;
    found_.counters = CounterTrend::kUnknown;
    counters_.reset();  // this output has moved them, which must not count a second time
  }
  ProgressEvidence evidence =
      std::exchange(found_, {.is_paused = found_.is_paused, .counters = found_.counters});
  evidence.is_up = is_up;
  evidence.longest_prefill = adapters_.work().meter().longest_prefill();
  if (evidence.counters == CounterTrend::kStill) evidence.counted_at = seen_->time;
  evidence.work = current_work(activity.has_abandoned);
  if (probing_since_ && now - *probing_since_ >= kProbeGrace) {
    evidence.probe = ProbeState::kUnanswered;
  }
  return evidence;
}

EngineWork ProgressMonitor::current_work(bool has_abandoned) const {
  const auto has_call = [](const auto& entry) { return entry.second->has_call(); };
  if (watched_.running() > 0 || stuck_rank_ || adapters_.has_held_load() ||
      std::ranges::any_of(adapters_.slots().table().all(), has_call)) {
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
  if (!is_sample_due()) return;
  sampled_at_.reset();
  tasks_.spawn("read the engine's counters", sample());
}

bool ProgressMonitor::is_sample_due() const {
  if (!sampled_at_) return false;
  const SteadyTime now = services_.clock.now();
  const bool knows_ranks = seen_ && seen_->has_page();
  if (!knows_ranks && now - *sampled_at_ >= kFirstSampleDelayMax) return true;
  // Output hides neither the end of a pause, nor a rank that has stopped.
  const bool is_paused = judgement_.state == EngineProgress::kPaused;
  const bool ignores_output = is_paused || (seen_ && seen_->signals.has_several_ranks());
  const SteadyTime known_at = ignores_output ? *sampled_at_ : std::max(*sampled_at_, output_at_);
  const bool is_idle = !is_paused && !judgement_.waiting_since;
  return now - known_at >= (is_idle ? kIdleSamplePeriod : kSamplePeriod);
}

// A stall needs two readings: one when the engine is in doubt, and one at the limit.
engine::ReadPriority ProgressMonitor::read_priority() const {
  if (!judgement_.wants_probe) return engine::ReadPriority::kRoutine;
  const SteadyTime now = services_.clock.now();
  const bool is_suspect = judgement_.state == EngineProgress::kSuspect;
  const std::optional<SteadyTime>& still_since = judgement_.still_since;
  const bool is_needed = still_since ? is_suspect && now - *still_since >= limits_.stall
                                     : is_suspect || now < next_probe_at_;
  return is_needed ? engine::ReadPriority::kUrgent : engine::ReadPriority::kNormal;
}

// It continues after other progress, because SGLang stays unready until a health check succeeds.
// While the gate keeps it back, it counts as unanswered, and the counters decide.
Async<> ProgressMonitor::probe() {
  const std::string model = adapters_.base_name_for(adapters_.options().base_model);
  ProbeGate& gate = adapters_.slots().probe_gate();
  ProbeResult result = ProbeResult::kUnanswered;
  while (result == ProbeResult::kUnanswered) {
    if (gate.is_open(ProbeGate::Side::kProbe)) {
      const ProbeGate::Pass pass = gate.enter_now(ProbeGate::Side::kProbe);
      result = co_await checks_.probe(model, stuck_rank_);
    } else if (!judgement_.wants_probe) {
      break;
    }
    if (result == ProbeResult::kUnanswered) co_await services_.clock.sleep_for(kJudgePeriod);
  }
  probing_since_.reset();
  if (result == ProbeResult::kAnswered) {
    found_.has_progressed = true;
  } else if (result == ProbeResult::kRefused) {
    found_.probe = ProbeState::kRefused;
    next_probe_at_ = services_.clock.now() + kProbeAfter;
    adapters_.request_poll();  // it may have ended
  }
  co_return Result<>();
}

Async<> ProgressMonitor::sample() {
  engine::MetricsReader& metrics = services_.engine_metrics;
  const engine::MetricsReader::Reading shared = metrics.recent(kSamplePeriod);
  if (!shared || shared == seen_) (void)co_await metrics.read(read_priority(), kCountersLimit);
  const engine::MetricsReader::Reading reading = metrics.latest();
  const bool is_new = reading && reading != seen_;
  if (is_new) compare(reading);

  const bool has_output = services_.clock.now() - output_at_ < kSamplePeriod;
  bool is_silent = false;
  if (!has_output && !(is_new && reading->has_page())) is_silent = co_await checks_.is_silent();
  found_.counters = counters_ ? CounterTrend::kStill : CounterTrend::kUnknown;
  if (is_silent) {
    found_.counters = CounterTrend::kSilent;
    found_.is_paused = false;
  } else if (is_new && !reading->signals.is_awake.value_or(true)) {
    found_.is_paused = true;
  } else if (!has_output || found_.is_paused) {
    co_await check_pause();
  }
  sampled_at_ = services_.clock.now();
  co_return Result<>();
}

void ProgressMonitor::compare(const engine::MetricsReader::Reading& reading) {
  // A failed read says nothing of the ranks, which must stay in view while others send output.
  if (!reading->has_page() && seen_ && seen_->signals.has_several_ranks()) {
    counters_.reset();
    return;
  }
  const worker::EngineSignals& signals = reading->signals;
  if (signals.cache_tokens > 0) adapters_.work().meter().set_cache_tokens(signals.cache_tokens);
  const worker::Rank was_stuck = stuck_rank_;
  if (seen_) stuck_rank_ = worker::find_stuck_rank(seen_->signals, signals, was_stuck);
  const worker::EngineCounters counters = signals.counters();
  const bool has_moved = was_stuck ? stuck_rank_ != was_stuck : counters_ && counters_ != counters;
  if (counters.tokens && has_moved) found_.has_progressed = true;
  counters_ = counters.tokens ? std::optional(counters) : std::nullopt;
  seen_ = reading;
}

Task<> ProgressMonitor::check_pause() {
  const SteadyTime now = services_.clock.now();
  const bool is_healthy =
      now - std::min(adapters_.healthy_at(), probing_since_.value_or(now)) < kUnhealthyAfterMin;
  const PauseReport report = co_await checks_.read_pause();
  if (report == PauseReport::kRunning) found_.is_paused = false;
  if (report == PauseReport::kPaused) found_.is_paused = true;
  if (report == PauseReport::kPausedOrUnhealthy && is_healthy) found_.is_paused = true;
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
          {{"cause", cause_of_stall(found_.counters, stuck_rank_)}});
    case EngineProgress::kPaused:
      return log.info("The engine is paused or asleep, and gets no requests");
  }
}

}  // namespace dynamod::agent
