// tests/e2e/dynamo provokes these answers from the real frontend.
#include "gateway/frontend/frontend_answer.h"

namespace dynamod::gateway {

FrontendVerdict read_frontend_answer(const FrontendAnswer& answer) {
  using enum FrontendVerdict;
  const int status = answer.status;
  if (status == 500) return kBroken;
  if (status == 404) return answer.is_for_adapter ? kLagging : kFinal;
  if (status != 400 && status != 503) return kFinal;
  // A worker that lacks the name causes 400, and a role without a holder 503.
  const bool may_be_lag = status == 400 ? !answer.is_pinned : answer.has_prefill;
  if (answer.has_versioned_name && answer.has_changed && may_be_lag) return kLagging;
  const bool may_be_stale = answer.is_for_adapter || answer.is_pinned;
  return may_be_stale && !answer.was_doubtful ? kDoubtful : kFinal;
}

}  // namespace dynamod::gateway
