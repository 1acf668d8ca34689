// The transitions, in the order of their precedence.
#include "agent/progress/judge.h"

#include <algorithm>

namespace dynamod::agent {

namespace {

// A long page is read rarely, and the counters may have moved since. A recent reading counts.
bool is_confirmed(SteadyTime still_since, const ProgressEvidence& evidence,
                  const StallLimits& limits, SteadyTime now) {
  constexpr Duration kRecent = std::chrono::seconds(2);
  const SteadyTime counted_at = evidence.counted_at.value_or(now);
  return counted_at > still_since && counted_at - still_since >= limits.stall - kRecent;
}

EngineProgress state_without_progress(const Judgement& current, const ProgressEvidence& evidence,
                                      const StallLimits& limits, SteadyTime now) {
  if (current.state == EngineProgress::kStalled) return current.state;
  if (current.state == EngineProgress::kSuspect) {
    const bool is_stalled = current.still_since && now - *current.still_since >= limits.stall &&
                            is_confirmed(*current.still_since, evidence, limits, now);
    return is_stalled ? EngineProgress::kStalled : current.state;
  }
  // A frozen engine with a full queue refuses the probe, so then the counters decide.
  const bool is_suspect = evidence.probe == ProbeState::kUnanswered ||
                          (evidence.probe == ProbeState::kRefused && current.still_since);
  return current.wants_probe && is_suspect ? EngineProgress::kSuspect : EngineProgress::kNormal;
}

}  // namespace

Judgement judge_progress(const Judgement& before, const ProgressEvidence& evidence,
                         const StallLimits& limits, SteadyTime now) {
  const bool is_running = evidence.work == EngineWork::kRunning;
  const SteadyTime since = evidence.has_progressed ? now : before.waiting_since.value_or(now);
  if (!evidence.is_up) {
    // A server can outlive its model and keep its connections open.
    if (!is_running) return {};
    return {.waiting_since = since, .ends_requests = now - since >= limits.stall};
  }
  if (evidence.is_paused) return {.state = EngineProgress::kPaused};
  const bool has_work =
      evidence.work != EngineWork::kNone || evidence.counters == CounterTrend::kSilent;
  if (evidence.has_progressed || !before.waiting_since) {
    return has_work ? Judgement{.waiting_since = now} : Judgement{};
  }
  // Nothing is left that could show progress, and the counters of an idle engine stand still too.
  if (evidence.probe == ProbeState::kRefused && !is_running) return {};

  const Duration patience = std::clamp(3 * evidence.longest_prefill, kProbeAfter, kProbeAfterMax);
  Judgement next{
      .state = before.state, .waiting_since = since, .wants_probe = now - since >= patience};
  if (evidence.counters != CounterTrend::kUnknown) {
    next.still_since = before.still_since.value_or(now);
  }
  next.state = state_without_progress(next, evidence, limits, now);
  next.ends_requests = next.state == EngineProgress::kStalled;
  next.wants_restart =
      next.ends_requests && next.still_since && now - *next.still_since >= limits.restart;
  return next;
}

}  // namespace dynamod::agent
