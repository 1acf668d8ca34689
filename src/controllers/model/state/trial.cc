// A repeated failure keeps its first message: messages differ in request IDs and addresses, which
// are not worth a status write.
#include "controllers/model/state/trial.h"

namespace dynamod::controllers::model {

std::string listed_digest(const std::vector<DemandReport>& reports, const std::string& revision) {
  for (const DemandReport& report : reports) {
    if (!report.digest.empty() && !revision.empty() && report.revision == revision)
      return report.digest;
  }
  return "";
}

bool is_same_trial(const ModelVersion& a, const ModelVersion& b) {
  lora::SourceTerms terms = demand_terms(a);
  if (a.digest.empty() || b.digest.empty()) terms.digest = b.digest;
  return has_same_source(a, b) && a.revision == b.revision && terms == demand_terms(b);
}

void record_call(TrialCopy& copy, const WorkerView& worker, std::size_t attempt, SteadyTime now) {
  const bool is_outdated = copy.attempt != attempt && copy.state != TrialCopy::State::kLoaded;
  if (is_outdated || copy.incarnation != worker.incarnation) copy = {};
  copy.incarnation = worker.incarnation;
  copy.attempt = attempt;
  copy.at = now;
  copy.is_running = true;
}

void record_answer(TrialCopy& copy, Track track, const worker::EnsureOutcome& outcome,
                   SteadyTime now) {
  using Answered = worker::EnsureOutcome::Kind;
  using Lack = worker::EnsureOutcome::Lack;
  using State = TrialCopy::State;
  const auto fail_as = [&](State state) {
    if (copy.state != state || copy.failure.reason != outcome.reason)
      copy.failure = {outcome.reason, outcome.message};
    copy.state = state;
    copy.lacks_slot = outcome.lacks == Lack::kHostSlot;
    copy.at = now;
    ++copy.failures;
  };
  copy.is_running = false;
  switch (outcome.kind) {
    case Answered::kLoaded:
      if (copy.state != State::kLoaded) copy.loaded_at = now;
      copy.state = State::kLoaded;
      copy.digest = outcome.digest;
      copy.failures = 0;
      break;
    case Answered::kLoading:
      if (copy.state == State::kUnknown) copy.state = State::kLoading;
      copy.at.reset();
      break;
    case Answered::kRefused:
      if ((outcome.lacks == Lack::kDiskSpace || outcome.lacks == Lack::kFollower) &&
          track != Track::kCanary) {
        fail_as(State::kFailed);
      } else if (copy.state !=
                 State::kLoaded) {  // traffic causes refusals, and must cause no write
        fail_as(State::kRefused);
      }
      break;
    case Answered::kFailed:
      fail_as(State::kFailed);
      break;
    case Answered::kNoOutput:
      fail_as(State::kNoOutput);
      break;
  }
}

}  // namespace dynamod::controllers::model
