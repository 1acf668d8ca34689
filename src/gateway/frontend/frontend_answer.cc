// tests/e2e/dynamo provokes these answers from the real frontend.
#include "gateway/frontend/frontend_answer.h"

namespace dynamod::gateway {

FrontendVerdict read_frontend_answer(const FrontendAnswer& answer) {
  using enum FrontendVerdict;
  const int status = answer.status;
  if (status == 500) return kBroken;
  if (status == 404) return answer.is_for_adapter ? kLagging : kFinal;
  if (status == 503 && answer.has_versioned_name && answer.has_prefill) return kLagging;
  if (status != 400 && status != 503) return kFinal;
  // Several workers may unload an old version at once.
  const unsigned doubts_max = answer.has_versioned_name ? 3 : 1;
  const bool may_be_stale = answer.is_for_adapter || answer.is_pinned;
  return may_be_stale && answer.doubts < doubts_max ? kDoubtful : kFinal;
}

}  // namespace dynamod::gateway
