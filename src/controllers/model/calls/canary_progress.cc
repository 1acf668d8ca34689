// A repeated failure keeps its first message: messages differ in request IDs and addresses, which
// are not worth a status write.
#include "controllers/model/calls/canary_progress.h"

#include <algorithm>

#include "controllers/model/calls/resolver.h"

namespace dynamod::controllers::model {

namespace {

// A failure of the agent is reported only if the next agents fail too.
constexpr unsigned kQuietCanaryResolves = 2;

}  // namespace

void begin_round(CanaryProgress& progress, bool is_accepted, SteadyTime now) {
  progress.next_round_at = now + kCanaryRoundPeriod;
  for (auto& [id, copy] : progress.copies) copy.is_due = !copy.is_running;
  const bool is_loading = std::ranges::any_of(
      progress.copies, [](const auto& entry) { return entry.second.is_running; });
  if (!is_accepted && !is_loading && !progress.is_resolving) progress.is_resolve_due = true;
}

void record_resolve(CanaryProgress& progress, const worker::ResolveOutcome& outcome) {
  progress.is_resolving = false;
  if (const auto& failed = outcome.failure) {
    if (++progress.failed_resolves <= kQuietCanaryResolves && is_agent_failure(failed->reason)) {
      progress.is_resolve_due = true;
    } else if (!progress.failure || progress.failure->reason != failed->reason) {
      progress.failure = Failure{failed->reason, failed->message};
    }
    return;
  }
  if (outcome.revision != progress.revision || outcome.digest != progress.digest)
    progress.copies.clear();
  progress.revision = outcome.revision;
  progress.digest = outcome.digest;
  progress.failure.reset();
  progress.failed_resolves = 0;
}

void record_ensure(CanaryCopy& copy, const worker::EnsureOutcome& outcome) {
  using Answered = worker::EnsureOutcome::Kind;
  using State = CanaryCopy::State;
  const auto fail_as = [&](State state) {
    if (copy.state != state || copy.failure.reason != outcome.reason)
      copy.failure = {outcome.reason, outcome.message};
    copy.state = state;
  };
  copy.is_running = false;
  switch (outcome.kind) {
    case Answered::kLoaded:
      copy.state = State::kLoaded;
      copy.digest = outcome.digest;
      break;
    case Answered::kLoading:
      if (copy.state == State::kUnknown) copy.state = State::kLoading;
      copy.is_due = true;
      break;
    case Answered::kRefused:
      // Traffic causes refusals, and must cause no write.
      if (copy.state != State::kLoaded) fail_as(State::kRefused);
      break;
    case Answered::kNoOutput:
    case Answered::kFailed:
      fail_as(State::kFailed);
      break;
  }
}

}  // namespace dynamod::controllers::model
