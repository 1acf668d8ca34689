// An overload that is taken for a pause is not handled, so a pause has limits in time and in load.
#include "protocol/placement/queue/pause_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/seconds.h"

namespace dynamod::placement {

namespace {

// Shorter gaps in an engine's answers or counters are normal.
constexpr Duration kPauseMin = std::chrono::seconds(1);
// Requests that have suddenly become much more work also look like a pause.
constexpr Duration kPauseMax = std::chrono::minutes(1);
// An SDK sends a request that times out this many times.
constexpr std::size_t kSdkAttempts = 3;
// This many requests more or fewer are chance.
constexpr double kChanceRequests = 8;

bool is_usual_load(std::size_t requests, Duration time, const PauseWatch::Answers& before) {
  return static_cast<double>(requests) <=
         (1.5 * before.per_second * to_seconds(time)) + kChanceRequests;
}

}  // namespace

void PauseWatch::note_answer(const Run& run, const Answers& before) {
  begin_if_shown_by(run, before, State::kWorking);
  end(run.ended_at);
  const auto tokens = static_cast<double>(run.output_tokens);
  latest_token_seconds_ = tokens > 0 ? to_seconds(run.time()) / tokens : 0;
  if (run.began_at > before.latest_at) {
    busy_since_ = run.ended_at;
    first_token_seconds_ = latest_token_seconds_;
  }
  slow_answer_ = std::max(run.time(), slow_answer_ * 15 / 16);
}

void PauseWatch::note_departure(const Run& run, const Answers& before) {
  const bool is_new_series = presumed_at_ < run.ended_at - (3 * run.stay());
  if (is_new_series && state_ == State::kPresumed) end(presumed_at_);
  begin_if_shown_by(run, before, has_no_evidence(run, before) ? State::kPresumed : State::kWorking);
  if (state_ == State::kWorking) return;
  const Duration length = run.ended_at - began_at_;
  bool is_credible = true;
  if (state_ == State::kPresumed) {
    if (is_new_series) presumed_since_ = began_at_;
    presumed_at_ = run.ended_at;
    is_credible = (run.output_tokens == 0 || run.began_at < began_at_) &&
                  presumed_at_ - presumed_since_ <= kPauseMax;
  }
  if (state_ == State::kSilent)
    is_credible = is_usual_load(++departures_ / kSdkAttempts, length, before);
  if (length <= kPauseMax && is_credible) return;
  // It explains nothing, and the rules for overload get time to work.
  end(began_at_);
  worked_at_ = run.ended_at + kPauseMax;
}

void PauseWatch::note_progress(bool has_moved, SteadyTime now) {
  if (has_moved) {
    worked_at_ = now;
    const bool was_mistaken = state_ == State::kPresumed && gap_ended_at_ < began_at_;
    end(was_mistaken ? began_at_ : now);
  }
  if (has_moved || !moved_at_) moved_at_ = now;
  if (now - *moved_at_ < kPauseMin) return;
  gap_ended_at_ = now;
  gap_ = now - *moved_at_;
}

bool PauseWatch::has_held_up(const Run& run) const {
  return explains(run.began_at, run.ended_at) ||
         (gap_ended_at_ >= run.began_at && 3 * gap_ >= run.time());
}

bool PauseWatch::explains(SteadyTime since, SteadyTime now) const {
  const SteadyTime until = state_ == State::kWorking ? ended_at_ : now;
  return until >= since && 3 * (until - began_at_) >= now - since;
}

// The evidence is an overdue request. Either it started about when the usual answers stopped,
// or the counters have stood still for most of its stay.
void PauseWatch::begin_if_shown_by(const Run& run, const Answers& before, State otherwise) {
  const SteadyTime since = std::max({before.latest_at, worked_at_, run.began_at});
  const Duration silence = run.ended_at - since;
  if (state_ != State::kWorking || silence < kPauseMin) return;
  if (to_seconds(run.time()) < 1.5 * before.mean_seconds || run.time() < slow_answer_ * 4 / 3)
    return;
  const bool is_stopped = gap_ended_at_ > since && 2 * silence > run.stay() && has_held_up(run);
  const bool is_silent = run.began_at - run.time() <= before.latest_at &&
                         before.per_second * to_seconds(silence) >= kChanceRequests &&
                         is_usual_load(run.batch, run.time(), before);
  state_ = is_stopped ? State::kStopped : otherwise;
  if (state_ == State::kWorking && is_silent) state_ = State::kSilent;
  if (state_ == State::kWorking) return;
  began_at_ = since;
  departures_ = 0;
}

// The usual load is known only if the engine has been answering for a while, up to this run.
// Answers that have become much slower in that time show a flood.
bool PauseWatch::has_no_evidence(const Run& run, const Answers& before) const {
  if (moved_at_ || run.output_tokens > 0) return false;
  if (before.latest_at < run.began_at - run.time()) return true;
  return to_seconds(before.latest_at - busy_since_) < 2 * before.mean_seconds &&
         latest_token_seconds_ <= 1.5 * first_token_seconds_;
}

void PauseWatch::end(SteadyTime now) {
  if (std::exchange(state_, State::kWorking) != State::kWorking) ended_at_ = now;
}

}  // namespace dynamod::placement
