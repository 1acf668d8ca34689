// Editors and users also leave a busy engine, for reasons of their own. A cap would only delay the
// other clients then, so each verdict takes evidence that the batch is the cause.
#include "protocol/placement/queue/engine_pace.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/seconds.h"

namespace dynamod::placement {

namespace {

using namespace std::chrono_literals;

// The time of a token in a small batch is known after this many, and assumed until then.
constexpr double kMeasuredTokensMin = 100;
constexpr double kAssumedTokenSeconds = 0.01;
// The first answers are the shortest ones. Until this many clients have left, outwaiting them shows
// nothing.
constexpr std::uint64_t kDeparturesBeforeGuess = 64;
// An engine of unknown size may run only this many requests at a time.
constexpr std::size_t kSmallEngineSequences = 4;
// With fewer, the time of a stream is mostly that of its prefill.
constexpr double kStreamTokensMin = 16;
// The prefill of this many tokens takes about as long as one token of output.
constexpr double kPromptTokensPerOutputToken = 256;

// Shorter gaps between answers are chance. Unless clients time out, they may also be long answers.
constexpr Duration kSilenceWithTimeoutsMin = 4s;
constexpr Duration kSilenceMin = 30s;
// A small batch that was of no use is tried again after this many of the clients' timeouts.
constexpr int kTimeoutsBetweenTries = 16;

}  // namespace

bool is_same_timeout(Duration stay, Duration other) {
  return 32 * std::chrono::abs(stay - other) <= stay;
}

void EnginePace::Average::add(double value, double its_weight) {
  sum = (sum * 15 / 16) + value;
  weight = (weight * 15 / 16) + its_weight;
}

void EnginePace::note_answer(const Run& run, Tokens tokens) {
  pause_.note_answer(run, recent_answers());
  answered_at_ = run.ended_at;
  silent_since_ = SteadyTime::max();
  tries_small_batch_ = false;
  if (pause_.has_held_up(run)) return;
  answered_.add(1);
  answer_seconds_.add(to_seconds(run.time()));
  answers_per_second_.add(static_cast<double>(run.batch_at_start), to_seconds(run.time()));
  long_answer_ = std::max(run.time(), long_answer_ - (long_answer_ / 64));
  measure(run, tokens);
}

PauseWatch::Answers EnginePace::recent_answers() const {
  return {answered_at_, mean_answer_seconds(), answers_per_second_.mean()};
}

void EnginePace::measure(const Run& run, Tokens tokens) {
  if (tokens.output == 0) return;
  const double seconds = to_seconds(run.time());
  const double work = tokens.output + (tokens.prompt / kPromptTokensPerOutputToken);
  token_seconds_.add(seconds, work);
  measured_batch_ = run.batch;
  // A token's time grows at most in proportion to the batch.
  const double batches = static_cast<double>(run.batch) / static_cast<double>(quick_batch());
  token_seconds_min_ = std::max(token_seconds_min_, token_seconds_.mean() / std::max(batches, 1.0));
  // A batch that is just growing from a small one still counts as small.
  if (4 * run.batch <= 5 * quick_batch()) small_batch_token_seconds_.add(seconds, work);
}

BatchVerdict EnginePace::note_departure(const Run& run, Tokens tokens) {
  if (pause_.has_held_up(run)) {
    const bool ends_trial = std::exchange(tries_small_batch_, false);
    return ends_trial ? BatchVerdict::kSmallIsNoUse : BatchVerdict::kUnrelated;
  }
  answered_.add(0);
  ++departures_;
  // A stream shows its pace even if it does not finish, and then no trial is needed to learn it.
  const bool shows_pace = tokens.output >= kStreamTokensMin;
  if (shows_pace) measure(run, tokens);
  if (shows_pace && !is_slowed()) return BatchVerdict::kUnrelated;
  equal_stays_.add(is_same_timeout(run.stay(), std::exchange(last_stay_, run.stay())) ? 1 : 0);

  silent_since_ = std::min(silent_since_, std::max(run.began_at, answered_at_));
  const Duration usual_gap = do_most_time_out() ? kSilenceWithTimeoutsMin : kSilenceMin;
  if (run.ended_at - silent_since_ >= std::max(run.time(), usual_gap)) return judge_silence(run);
  const bool is_too_slow = run.batch > quick_batch() && is_slowed() && has_waited_long_enough(run);
  if (is_too_slow) is_small_batch_slow_ = 4 * run.batch <= 5 * kSmallBatchMax;
  return is_too_slow ? BatchVerdict::kTooSlow : BatchVerdict::kUnrelated;
}

void EnginePace::set_engine_size(EngineSize size) {
  if (std::exchange(size_, size) == EngineSize::kKnown && size == EngineSize::kUnknown)
    small_batch_token_seconds_ = {};
}

// Close to a small batch the slowdown cannot be large, so less of it is asked for. An assumed pace
// gets a wide margin.
bool EnginePace::is_slowed() const {
  const std::optional<double> small = small_batch_token_seconds();
  if (!small) return token_seconds_.mean() > 3 * kAssumedTokenSeconds;
  const double growth =
      (static_cast<double>(measured_batch_) / static_cast<double>(quick_batch())) - 1;
  return token_seconds_.mean() > std::clamp(1 + (growth / 4), 1.1, 1.5) * *small;
}

// Returns the number of requests that are certain to cost little more time than one.
std::size_t EnginePace::quick_batch() const {
  return size_ == EngineSize::kKnown ? kSmallBatchMax : kSmallEngineSequences;
}

std::optional<double> EnginePace::small_batch_token_seconds() const {
  if (small_batch_token_seconds_.weight < kMeasuredTokensMin) return std::nullopt;
  return small_batch_token_seconds_.mean();
}

bool EnginePace::has_fixed_timeout() const {
  return 3 * equal_stays_.mean() > 1;
}

bool EnginePace::do_most_time_out() const {
  return has_fixed_timeout() && 3 * answered_.mean() < 1;
}

// Without answers there is no pace, so only a trial shows whether a small batch helps. It does not
// if the engine is paused, or if the clients wait less than any answer takes.
BatchVerdict EnginePace::judge_silence(const Run& run) {
  const bool is_small = run.batch <= kSmallBatchMax;
  if (is_small && tries_small_batch_)
    next_try_at_ = run.ended_at + (kTimeoutsBetweenTries * run.time());
  const bool waits_too_little = !is_slowed() && answer_seconds_.mean() > to_seconds(run.time());
  if (run.ended_at < next_try_at_ || waits_too_little) {
    tries_small_batch_ = false;
    return BatchVerdict::kSmallIsNoUse;
  }
  if (is_small) return BatchVerdict::kUnrelated;
  tries_small_batch_ = true;
  return BatchVerdict::kNoAnswers;
}

// A client that leaves before the usual answer has ended probably had its own reason. That does not
// hold if most clients time out, because the remaining answers are then those of patient clients.
// If the slowdown is only assumed, the client must have waited for as long as any answer took.
bool EnginePace::has_waited_long_enough(const Run& run) const {
  const std::optional<double> small = small_batch_token_seconds();
  const bool is_guess = !small && !has_fixed_timeout();
  if (is_guess && departures_ < kDeparturesBeforeGuess) return false;
  double needed = is_guess ? to_seconds(long_answer_) : answer_seconds_.mean();
  const double assumed =
      std::max(kAssumedTokenSeconds, std::min(token_seconds_min_, token_seconds_.mean()));
  if (do_most_time_out()) needed *= small.value_or(assumed) / token_seconds_.mean();
  return to_seconds(run.time()) >= needed;
}

}  // namespace dynamod::placement
