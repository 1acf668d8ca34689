#include "gateway/attempts/retry_policy.h"

#include <algorithm>

namespace dynamod::gateway {

namespace {

// The rows are in the order of AttemptResult. A worker that is busy or refuses can probably serve
// soon, which is better than a sick one.
constexpr std::array<ResultRule, kFailedResults> kResultRules = {{
    {"unsent", "is unreachable", ErrorRank::kNone, Standing::kExcluded},
    {"refused", "cannot take it now", ErrorRank::kNone, Standing::kExcluded},
    {"denied", "refuses the gateway's token", ErrorRank::kNone, Standing::kSuspect},
    {"declined", "cannot take it now", ErrorRank::kAgent, Standing::kExcluded},
    {"still_loading", "is still loading it", ErrorRank::kAgent, Standing::kExcluded},
    {"revoked", "knows it as deleted", ErrorRank::kDeletion, Standing::kSuspect},
    {"load_failed", "cannot load it", ErrorRank::kAgent, Standing::kSuspect},
    {"busy", "is busy", ErrorRank::kEngine, Standing::kAvoided},
    {"broken", "failed", ErrorRank::kEngine, Standing::kSuspect},
    {"died", "failed", ErrorRank::kEngine, Standing::kSuspect},
}};

}  // namespace

const ResultRule& rule_of(AttemptResult result) {
  return kResultRules.at(static_cast<std::size_t>(result));
}

void RetryPolicy::note(AttemptResult result) {
  ++counts_.at(static_cast<std::size_t>(result));
  worst_ = std::min(worst_, rule_of(result).worst);
  charge_ = is_broken(result) ? Charge::kRetry : Charge::kFree;
  if (result == AttemptResult::kUnsent || result == AttemptResult::kRefused) was_refused_ = true;
}

void RetryPolicy::note_pause() {
  worst_ = Standing::kSuspect;
  was_refused_ = false;
}

void RetryPolicy::note_new_version() {
  using enum AttemptResult;
  for (const AttemptResult result : {kDeclined, kStillLoading, kRevoked, kLoadFailed, kBusy}) {
    counts_.at(static_cast<std::size_t>(result)) = 0;
  }
  worst_ = Standing::kSuspect;
}

RetryPolicy::Limit RetryPolicy::reached_limit() const {
  if (count(AttemptResult::kDied) >= kDeathsMax) return Limit::kDeaths;
  if (breaks() >= kBrokenAttemptsMax) return Limit::kBreaks;
  return count(AttemptResult::kDenied) >= kDeniedAttemptsMax ? Limit::kDenials : Limit::kNone;
}

bool RetryPolicy::waits_despite_error(Shortage shortage) const {
  // An engine that dies may hold more requests than the budget's burst.
  if (shortage == Shortage::kRetries) return count(AttemptResult::kDied) > 0;
  const bool may_load = count(AttemptResult::kLoadFailed) > 0 && query().holders == Holders::kAny;
  return was_refused_ && (breaks() > 0 || may_load) && !is_revoked();
}

WorkerQuery RetryPolicy::query() const {
  const unsigned failed_loads = count(AttemptResult::kLoadFailed);
  const unsigned declined = count(AttemptResult::kDeclined) + count(AttemptResult::kStillLoading);
  const bool may_load = declined == 0 && failed_loads < kFailedLoadsMax;
  return {.holders = may_load ? Holders::kAny : Holders::kLoadedOnly,
          .preferences = {.worst = worst_,
                          .caution = breaks() + failed_loads > 0 ? Caution::kAfterFailure
                                                                 : Caution::kNormal,
                          .prefers_files = failed_loads > 0},
          .charge = charge_};
}

}  // namespace dynamod::gateway
