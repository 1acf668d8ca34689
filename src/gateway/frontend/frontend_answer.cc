// tests/e2e/dynamo provokes these answers from the real frontend.
#include "gateway/frontend/frontend_answer.h"

namespace dynamod::gateway {

FrontendVerdict read_frontend_answer(const FrontendAnswer& answer) {
  using enum FrontendVerdict;
  const int status = answer.status;
  const FrontendVerdict failure = answer.meets_stop ? kStopped : kBroken;
  if (answer.is_aborted) return answer.lacks_workers ? kUnready : failure;
  if (status == 503 && answer.says_not_ready) return kUnready;
  if (answer.lacks_workers && (status == 404 || status == 500 || status == 503)) return kUnready;
  if (answer.pins != Pins::kNone && answer.may_refuse_pin) {
    if (answer.may_redraw) return kRedraw;
    if (answer.pins == Pins::kPrefill && answer.has_changed) return kLagging;
  }
  if (status == 500) return failure;
  if (status == 404) return kLagging;
  if (status != 400 && status != 503) return kFinal;
  // A worker that lacks the name causes 400, and a role without a holder 503.
  const bool may_be_lag = status == 400 ? answer.pins != Pins::kAll : answer.has_prefill;
  if (answer.has_versioned_name && answer.has_changed && may_be_lag) return kLagging;
  const bool may_be_stale = answer.is_for_adapter || answer.pins != Pins::kNone;
  return may_be_stale && !answer.was_doubtful ? kDoubtful : kFinal;
}

}  // namespace dynamod::gateway
