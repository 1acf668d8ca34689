#include "gateway/attempts/source_check.h"

#include <algorithm>
#include <chrono>

#include "gateway/folders/folder_models.h"
#include "gateway/folders/lookup_errors.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {

namespace {

// After this long, the accepted version is better than no answer.
constexpr Duration kComparisonLimit = std::chrono::seconds(15);

}  // namespace

bool SourceCheck::is_from_folder() const {
  const ModelPtr& model = exchange_.target.model;
  return model && model->is_from_folder && services_.shared.folders != nullptr;
}

bool SourceCheck::delays_attempt() const {
  return !is_compared_ && is_from_folder() && exchange_.target.is_accepted() &&
         !exchange_.target.is_canary() && exchange_.record.has_awaited_waking();
}

void SourceCheck::read(Attempt& attempt) {
  using enum lora::EndpointReason;
  const ModelPtr& model = exchange_.target.model;
  // The operator reads an interval's source as soon as a worker has woken.
  const bool may_be_replaced =
      model && model->has_interval && exchange_.record.has_awaited_waking();
  if (!attempt.answer || (!is_from_folder() && !may_be_replaced)) return;
  Answer& answer = *attempt.answer;
  const auto refusal = placement::read_refusal(answer.response.status, answer.response.headers, "");
  if (!refusal) return;
  if (refusal->kind == placement::Refusal::Kind::kRevoked || refusal->reason == kSourceChanged) {
    is_outdated_ = true;
    if (is_final(attempt.result)) attempt.result = AttemptResult::kDeclined;
  } else if (is_from_folder() &&
             (refusal->reason == kSourceUnavailable || refusal->reason == kSourceNotFound)) {
    const ApiError error = unusable_folder(model->name, to_string(refusal->reason), "");
    answer = Answer{respond(exchange_.api(), error)};
  }
}

std::optional<LookupResult> SourceCheck::look_up() {
  const Target& target = exchange_.target;
  const GatewayOptions& options = services_.shared.options;
  const bool compares = delays_attempt();
  if (!compares && !(is_outdated_ && is_from_folder()) && !needs_lookup(options, target))
    return std::nullopt;
  const SteadyTime now = services_.clock.now();
  LookupResult result = services_.shared.folders->look_up(target, exchange_.tenant.get(),
                                                          exchange_.request.peer, now);
  if (!compares || target.base->usable() == 0) return result;
  if (!comparing_since_) comparing_since_ = now;
  // Bad new files and a store that is down leave the accepted version serving.
  is_compared_ = result.is_settled || result.error ||
                 now - *comparing_since_ >= std::min(kComparisonLimit, options.hold_limit / 2);
  if (result.error && result.error->status != 404) result.error.reset();
  return result;
}

void SourceCheck::note_new_version() {
  is_outdated_ = false;
  is_compared_ = true;
}

}  // namespace dynamod::gateway
