#include "kinds/model/wait.h"

#include <algorithm>

namespace dynamod::kinds {

Duration patience_for(std::string_view reason, const Patience& patience) {
  const auto is = [reason](auto... candidates) { return ((reason == candidates) || ...); };
  if (is(Reason::kNoEndpoints, Reason::kNotEnoughWorkers, Reason::kNoGateway))
    return patience.are_pods_starting ? kNoEnd : patience.for_pods;
  if (is(Reason::kCapacityExceeded))
    return patience.are_pods_starting ? kNoEnd : std::min(patience.for_pods, patience.for_retry);
  if (is(Reason::kSourceNotFound, Reason::kSourceChanged, Reason::kDigestMismatch))
    return patience.for_late_files;
  if (is(Reason::kSourceUnavailable)) return std::max(patience.for_late_files, patience.for_retry);
  // Files that are half there look invalid, but those that are really damaged should be refused
  // soon.
  if (is(Reason::kInvalidAdapter, Reason::kUpdateFailed))
    return std::min(patience.for_late_files, patience.for_retry);
  if (is(Reason::kGatewayRequired)) return {};  // No command that sets a canary adds a gateway.
  if (is(Reason::kIdle)) return {};  // An unready model has it for a failure that nothing retries.
  switch (find_reason(reason).outlook) {
    case Outlook::kGood:
    case Outlook::kProgress:
      return kNoEnd;
    case Outlook::kAwaitsPods:
    case Outlook::kOutage:
      return patience.for_outage;
    case Outlook::kRetried:
      return patience.for_retry;
    case Outlook::kIntended:
    case Outlook::kNeedsChange:
      break;
  }
  return {};
}

bool ModelWait::gives_up(const std::string& reason, const Patience& patience, SteadyTime now) {
  const Duration limit = patience_for(reason, patience);
  if (limit != kNoEnd) return now - first_seen_.try_emplace(reason, now).first->second >= limit;
  first_seen_.erase(reason);
  return false;
}

}  // namespace dynamod::kinds
