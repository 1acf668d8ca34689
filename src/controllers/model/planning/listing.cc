#include "controllers/model/planning/listing.h"

#include <algorithm>
#include <chrono>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/trial_round.h"
#include "controllers/model/state/witness.h"
#include "protocol/placement/version.h"

namespace dynamod::controllers::model {

namespace {

constexpr Duration kListingLimit = std::chrono::seconds(20);

bool has_nothing_to_lose(const FrontendList& frontend, const std::string& name) {
  return frontend.is_current && (!frontend.names || !worker::lists_adapter(*frontend.names, name));
}

bool lists_version(const FrontendList& frontend, const std::string& name,
                   const std::string& digest) {
  return frontend.is_current && frontend.names->contains(placement::versioned_name(name, digest));
}

}  // namespace

Listing check_listing(const ModelWorld& world, const Goal& goal,
                      std::span<const EndpointPlan> endpoints, WallTime now) {
  const auto& accepted = world.status().accepted;
  if (!accepted || (!goal.versions.is_update && accepted->model_name == world.name())) return {};
  if (!world.frontends) return {Listing::State::kAwaited};
  Listing listing;
  for (const FrontendList& frontend : *world.frontends) {
    if (has_nothing_to_lose(frontend, accepted->model_name)) continue;
    bool is_expected = false;
    bool is_listed = false;
    for (const EndpointPlan& one : endpoints) {
      if (one.worker.graph != frontend.graph || !one.is_ready() || !one.adapter.told ||
          !one.worker.traits.holds_versions)
        continue;
      is_expected = true;
      is_listed |= lists_version(frontend, world.name(), one.adapter.told->digest);
    }
    if (is_expected && !is_listed) listing.frontends.push_back(frontend.pod);
  }
  if (listing.frontends.empty()) return listing;
  const bool is_overdue = std::ranges::all_of(endpoints, [&](const EndpointPlan& one) {
    const kinds::ModelEndpoint* seen = find_seen(world.status(), one.worker);
    return !one.is_in_rollout() || (one.is_ready() && seen != nullptr && seen->ready &&
                                    seen->since.value_or(now) + kListingLimit <= now);
  });
  // An endpoint's time may still be that of the previous version, but the condition's is not.
  const auto* ready = kube::find_condition(world.status().conditions, kinds::kReadyCondition);
  const bool has_waited = ready != nullptr && ready->status == kube::ConditionStatus::kFalse &&
                          ready->last_transition_time + kListingLimit <= now;
  listing.state = is_overdue && has_waited ? Listing::State::kOverdue : Listing::State::kAwaited;
  return listing;
}

Listing check_listing(const ModelWorld& world, TrialRound& round, SteadyTime now) {
  using enum TrialCopy::State;
  if (!world.frontends) return {Listing::State::kAwaited};
  const TrialTally& tally = round.tally();
  Listing listing{Listing::State::kAwaited};
  for (const FrontendList& frontend : *world.frontends) {
    if (frontend.graph == tally.holder->graph && !has_nothing_to_lose(frontend, world.name()) &&
        !lists_version(frontend, world.name(), tally.digest))
      listing.frontends.push_back(frontend.pod);
  }
  if (listing.frontends.empty()) return {};
  const TrialCopy::State partner = round.ask_partner();
  if (partner == kUnknown || partner == kLoading) return listing;
  // The holder has shown that the version loads, so one other worker's trouble holds nothing back.
  if (partner != kLoaded) return {};
  if (now >= tally.loaded_at + kListingLimit) listing.state = Listing::State::kOverdue;
  return listing;
}

}  // namespace dynamod::controllers::model
