// Plans the trial load of an update of which no copy is kept.
#include <algorithm>

#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/planning/trial_round.h"

namespace dynamod::controllers::model {

namespace {

constexpr Duration kRefusedRetryFirst = std::chrono::seconds(2);
constexpr Duration kRefusedRetryMax = std::chrono::seconds(32);
constexpr Duration kFailedRetryFirst = std::chrono::seconds(30);
constexpr Duration kFailedRetryMax = std::chrono::minutes(5);
constexpr unsigned kTrialDeathsMax = 2;  // The first may have had another cause.

bool needs_trial(const ModelWorld& world, const Versions& versions) {
  if (!is_on_demand(*world.model) || !versions.is_update || versions.is_unresolved() ||
      versions.is_unverified() || versions.is_promotion() || world.has_assigned_copy())
    return false;
  // Dynamo's frontend would send the accepted version's requests to the new weights.
  return std::ranges::none_of(*world.workers, [](const WorkerView& worker) {
    return worker.is_in_service && worker.is_routed_by_name();
  });
}

std::optional<Duration> retry_period(const WorkerView& /*worker*/, const TrialCopy& copy) {
  // The copy must stay loaded until the frontends list it.
  if (copy.state == TrialCopy::State::kLoaded) return kRefusedRetryFirst;
  if (copy.failures == 0) return std::nullopt;
  return copy.has_failed() ? backoff(kFailedRetryFirst, copy.failures - 1, kFailedRetryMax)
                           : backoff(kRefusedRetryFirst, copy.failures - 1, kRefusedRetryMax);
}

}  // namespace

UpdateTrial plan_update_trial(const ModelWorld& world, const Versions& versions, SteadyTime now,
                              Agenda& agenda) {
  using State = UpdateTrial::State;
  if (!needs_trial(world, versions)) return {};
  TrialRound round(world, Track::kWanted, versions.wanted, world.name(), now);
  if (round.deaths() >= kTrialDeathsMax) {
    round.finish(agenda, nullptr);
    return {.state = State::kFailed};
  }
  round.ask_spares(true);  // One of them may have the files when the source has not.
  const TrialTally& tally = round.tally();
  UpdateTrial update{.state = State::kPending, .since = round.progress().since.value_or(now)};
  if (tally.loaded > 0) {
    update.listing = check_listing(world, round, now);
    if (!update.listing.holds_back()) update.state = State::kNone;
  } else if (tally.asked > 0 && tally.without_room == tally.asked) {
    update.state = State::kNone;
  } else if (tally.has_failed()) {
    update = {State::kFailed, tally.failure};
  }
  round.finish(agenda, update.holds_back() ? TrialRound::Period(retry_period) : nullptr);
  return update;
}

}  // namespace dynamod::controllers::model
