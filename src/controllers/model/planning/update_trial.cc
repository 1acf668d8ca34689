// Up to three workers are tried, because one of them may have the files when the source has not.
#include "controllers/model/planning/update_trial.h"

#include <algorithm>

#include "controllers/model/planning/resolution_plan.h"
#include "controllers/model/planning/trial_round.h"

namespace dynamod::controllers::model {

namespace {

constexpr Duration kRefusedRetry = std::chrono::seconds(2);
constexpr Duration kFailedRetryFirst = std::chrono::seconds(30);
constexpr Duration kFailedRetryMax = std::chrono::minutes(5);
constexpr unsigned kTrialDoublingsMax = 4;
constexpr unsigned kTrialDeathsMax = 2;  // the first may have had another cause

bool needs_trial(const ModelWorld& world, const Versions& versions) {
  if (!is_on_demand(*world.model) || !world.workers || !versions.is_update ||
      versions.is_unresolved() || std::ranges::any_of(world.endpoints, &EndpointView::should_hold))
    return false;
  const ModelVersion& wanted = versions.wanted;
  if (!wanted.integrity.empty() && wanted.digest.empty()) return false;
  if (versions.promoted && compare(*versions.promoted, wanted) == Match::kSame) return false;
  // Dynamo's frontend would send the accepted version's requests to the new weights.
  return std::ranges::none_of(*world.workers, &TrialWorker::is_dynamo);
}

std::optional<Duration> retry_period(const TrialWorker& /*worker*/, const TrialCopy& copy) {
  if (copy.failures == 0) return std::nullopt;
  const unsigned factor = 1U << std::min(copy.failures - 1, kTrialDoublingsMax);
  return std::min((copy.has_failed() ? kFailedRetryFirst : kRefusedRetry) * factor,
                  kFailedRetryMax);
}

}  // namespace

void plan_update_trial(const ModelWorld& world, ModelPlan& plan, SteadyTime now) {
  using State = UpdateTrial::State;
  if (!needs_trial(world, plan.versions)) return;
  TrialRound round(world, Track::kWanted, plan.versions.wanted, world.model->spec.model_name, now);
  if (round.deaths() >= kTrialDeathsMax) {
    plan.update = {State::kFailed,
                   {lora::EndpointReason::kLoadFailed,
                    "its load has ended two engines, so it is tried again only after an edit or a "
                    "new value of dynamod.dev/reconcile"}};
    round.finish(plan, nullptr);
    return;
  }
  round.ask_spares(true);
  const TrialTally& tally = round.tally();

  plan.update = {.state = State::kPending, .since = round.since()};
  if (tally.loaded > 0) {
    plan.update.state = State::kPassed;
  } else if (tally.asked > 0 && tally.without_room == tally.asked) {
    plan.update.state = State::kNone;
  } else if (tally.none_can_load() && tally.failed > 0) {
    plan.update.state = State::kFailed;
    plan.update.failure = *tally.failure;
  }
  const TrialPlan& trial =
      round.finish(plan, plan.update.holds_back() ? TrialRound::Period(retry_period) : nullptr);
  // Files that were corrected in place have another revision.
  if (plan.update.state == State::kFailed && !trial.calls.empty()) resolve_source(world, plan);
}

}  // namespace dynamod::controllers::model
