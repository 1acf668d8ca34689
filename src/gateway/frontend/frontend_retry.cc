#include "gateway/frontend/frontend_retry.h"

#include <utility>

namespace dynamod::gateway {

namespace {

// With this many redraws for each generation, fewer than one request in 10^8 misses every draw.
constexpr std::size_t kRedrawsMax = 20;
// The frontends that refuse with 500 build a route for each adapter of a new generation, which can
// take many seconds. With their pauses, this many redraws last about 15 s.
constexpr std::size_t kSlowRedrawsMax = 256;
constexpr unsigned kFreeDiscardsMax = 3;

// A frontend that has refused the pins gets none next. One that may have chosen a worker without
// the adapter gets them; see engines::Behavior::kMayForgetHolders.
Steering steering_after(const FrontendAnswer& answer, FrontendVerdict verdict) {
  if (answer.pins == Pins::kAll)
    return verdict == FrontendVerdict::kDoubtful ? Steering::kNever : Steering::kIfInDoubt;
  return answer.status == 400 ? Steering::kAlways : Steering::kIfInDoubt;
}

NextStep hold_step(FrontendMemory& memory) {
  memory.was_held = true;
  memory.lag_start.reset();
  return {FrontendStep::kHold};
}

NextStep retry_step(FrontendMemory& memory) {
  memory.distrusts_holders = true;
  return {FrontendStep::kRetry};
}

NextStep break_step(FrontendMemory& memory) {
  ++memory.breaks;
  memory.distrusts_holders = true;
  return {FrontendStep::kBreak};
}

NextStep accept_or_discard(FrontendMemory& memory, const FrontendAttempt& attempt) {
  if (attempt.came_from_holders) return {FrontendStep::kAccept};
  memory.steering = Steering::kAlways;
  // A long answer must not use up the time for its repetition.
  const bool is_free = ++memory.discards <= kFreeDiscardsMax;
  return {FrontendStep::kDiscard, is_free ? attempt.took : Duration::zero()};
}

Duration lag_limit(const FrontendMemory& memory, const FrontendAttempt& attempt) {
  const FrontendAnswer& answer = attempt.answer;
  // On other paths a 404 may mean that the frontend lacks the API.
  if (!answer.is_for_adapter && !attempt.has_api && !memory.was_held) return Duration::zero();
  const bool awaits_name = attempt.has_api && (answer.status == 404 || answer.status == 503);
  return answer.has_versioned_name && awaits_name ? kVersionedLagLimit : kFrontendLagLimit;
}

// Retries while the frontend may still be learning the model's name. The limit makes a name that it
// will never know end in an error.
NextStep step_after_lag(FrontendMemory& memory, const FrontendAttempt& attempt, SteadyTime now) {
  const FrontendAnswer& answer = attempt.answer;
  if (attempt.adapter != AdapterState::kAvailable && !answer.has_versioned_name) {
    if (attempt.adapter == AdapterState::kFailed) return {FrontendStep::kFailAdapter};
    memory.lag_start.reset();
    return retry_step(memory);
  }
  memory.lag_start = memory.lag_start.value_or(now);
  if (now - *memory.lag_start < lag_limit(memory, attempt)) return retry_step(memory);
  // A frontend is ready before it has fetched the tokenizer, and answers 404 to everything then.
  if (answer.status == 404) return {FrontendStep::kListNames};
  return answer.status == 500 ? break_step(memory) : accept_or_discard(memory, attempt);
}

NextStep step_after_verdict(FrontendMemory& memory, const FrontendAttempt& attempt,
                            FrontendVerdict verdict, SteadyTime now) {
  using enum FrontendVerdict;
  if (verdict != kFinal && verdict != kUnready && verdict != kRedraw)
    memory.steering = steering_after(attempt.answer, verdict);
  switch (verdict) {
    case kFinal:
      return accept_or_discard(memory, attempt);
    case kUnready:
      return hold_step(memory);
    case kStopped:
      return retry_step(memory);
    case kRedraw:
      ++memory.redraws;
      return {FrontendStep::kRedraw};
    case kLagging:
      return step_after_lag(memory, attempt, now);
    case kDoubtful:
      memory.was_doubtful = true;
      return retry_step(memory);
    case kBroken:
      return break_step(memory);
  }
  std::unreachable();
}

}  // namespace

void FrontendMemory::note_load(SteadyTime now) {
  lag_start = now;
  was_doubtful = false;
}

bool FrontendMemory::has_redraws(int status, std::size_t generations) const {
  return redraws < (status == 500 ? kSlowRedrawsMax : kRedrawsMax * generations);
}

NextStep next_step(FrontendMemory& memory, const FrontendAttempt& attempt, SteadyTime now) {
  const FrontendAnswer& answer = attempt.answer;
  const FrontendVerdict verdict = read_frontend_answer(answer);
  if (answer.status == 404 || answer.says_not_ready) ++memory.name_index;
  NextStep next = step_after_verdict(memory, attempt, verdict, now);
  // A stop may have cut a long answer, with any error. That must not use up the hold.
  if (answer.meets_stop && verdict != FrontendVerdict::kFinal) next.excused += attempt.took;
  return next;
}

NextStep step_after_list(FrontendMemory& memory, const FrontendAttempt& attempt,
                         std::optional<std::size_t> name_index) {
  if (!name_index) return hold_step(memory);
  memory.name_index = *name_index;
  const bool is_for_adapter = attempt.answer.is_for_adapter;
  // The list is newer than the 404, so the frontend may have finished its start in between.
  if ((memory.was_held || (!is_for_adapter && attempt.has_api)) &&
      !std::exchange(memory.has_seen_base, true)) {
    if (is_for_adapter) memory.lag_start.reset();
    return retry_step(memory);
  }
  if (!is_for_adapter || !attempt.has_api) return accept_or_discard(memory, attempt);
  // SDKs do not retry a 404, so the client gets another error. A canary can still fall back.
  return attempt.is_canary ? retry_step(memory) : NextStep{FrontendStep::kFailName};
}

}  // namespace dynamod::gateway
