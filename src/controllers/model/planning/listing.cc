#include "controllers/model/planning/listing.h"

#include <algorithm>
#include <chrono>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/state/witness.h"
#include "protocol/placement/version.h"

namespace dynamod::controllers::model {

Listing check_listing(const ModelWorld& world, const Goal& goal,
                      std::span<const EndpointPlan> endpoints, WallTime now) {
  constexpr Duration kListingLimit = std::chrono::seconds(20);
  const auto& accepted = world.status().accepted;
  if (!accepted || (!goal.versions.is_update && accepted->model_name == world.name())) return {};
  if (!world.frontends) return {Listing::State::kAwaited};
  Listing listing;
  for (const FrontendList& frontend : *world.frontends) {
    if (frontend.is_current &&
        (!frontend.names || !worker::lists_adapter(*frontend.names, accepted->model_name)))
      continue;
    bool is_expected = false;
    bool is_listed = false;
    for (const EndpointPlan& one : endpoints) {
      if (one.worker.graph != frontend.graph || !one.is_ready() || !one.adapter.told ||
          !one.worker.traits.holds_versions)
        continue;
      is_expected = true;
      is_listed |= frontend.is_current && frontend.names->contains(placement::versioned_name(
                                              world.name(), one.adapter.told->digest));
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

}  // namespace dynamod::controllers::model
