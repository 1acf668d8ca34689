#include "gateway/attempts/source_check.h"

#include <algorithm>
#include <chrono>

#include "gateway/folders/lookup_errors.h"
#include "gateway/folders/source_lookups.h"
#include "kinds/model/following.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {

namespace {

// It is shorter than the operator's limit, because their clocks may differ.
constexpr Duration kOverdueAfter = kinds::kQuietAfter - std::chrono::minutes(3);

}  // namespace

bool SourceCheck::is_from_folder() const {
  const ModelPtr& model = exchange_.target.model;
  return model && model->is_from_folder && !services_.shared.options.folders.empty();
}

// The operator reads an interval's source when a worker has woken, and when its files are lost.
bool SourceCheck::is_followed() const {
  const ModelPtr& model = exchange_.target.model;
  return is_from_folder() || (model->has_interval && (exchange_.record.has_awaited_waking() ||
                                                      model->declined_revision.empty()));
}

bool SourceCheck::is_outdated() const {
  const ModelPtr& model = exchange_.target.model;
  return is_outdated_ && (!model || !model->is_degraded || is_followed());
}

bool SourceCheck::is_overdue() const {
  const Target& target = exchange_.target;
  if (!target.model || !target.model->has_interval || target.is_canary()) return false;
  const BaseDemand& demand = target.base->demand();
  return demand.awaits_waking() || exchange_.record.has_awaited_waking() ||
         services_.clock.now() < demand.idle_changed_at.load() + kFolderInterval ||
         (is_from_folder() && target.model->used_at <= services_.clock.wall() - kOverdueAfter);
}

std::optional<LookupResult> SourceCheck::ask(Lookup::Purpose purpose) const {
  return services_.shared.lookups->look_up(purpose, exchange_.target, exchange_.tenant.get(),
                                           exchange_.request.peer, services_.clock.now());
}

bool SourceCheck::delays_attempt() {
  delay_.reset();
  if (is_compared_ || (!waits_until_ && !is_overdue())) return false;
  const Target& target = exchange_.target;
  if (target.base->usable() == 0) {
    waits_until_.reset();
    return target.base->demand().awaits_waking();
  }
  const SteadyTime now = services_.clock.now();
  if (!waits_until_)
    waits_until_ = now + std::min(kOverdueWait, services_.shared.options.hold_limit / 2);
  const std::optional<LookupResult> result = ask(Lookup::Purpose::kOverdue);
  const bool is_gone = result && result->error && result->error->status == 404;
  const bool is_awaited = !result || (result->awaited && now < result->awaited->until &&
                                      !target.model->has_judged(result->awaited->revision));
  if (is_gone) {
    delay_ = result;
  } else if (is_awaited && now < *waits_until_) {
    delay_ = LookupResult{.cause = "its source is being compared with the accepted version"};
  }
  is_compared_ = !delay_;
  return !is_compared_;
}

Duration SourceCheck::pause_limit() const {
  if (!delay_ || !waits_until_) return Duration::max();
  return *waits_until_ - services_.clock.now();
}

void SourceCheck::read(Attempt& attempt) {
  using enum lora::EndpointReason;
  const ModelPtr& model = exchange_.target.model;
  if (!attempt.answer || !model) return;
  // The operator also replaces a version that was never loaded, or reports why it cannot.
  const bool awaits_first_load = model->is_on_demand && model->version.digest.empty() &&
                                 !model->is_degraded && !exchange_.target.is_canary();
  if (!is_followed() && !awaits_first_load) return;
  Answer& answer = *attempt.answer;
  const auto refusal = placement::read_refusal(answer.response.status, answer.response.headers, "");
  if (!refusal) return;
  if (refusal->reason == kSourceChanged ||
      (is_followed() && refusal->kind == placement::Refusal::Kind::kRevoked)) {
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
  if (delay_ && target.is_accepted()) return delay_;
  if (!(is_outdated_ && is_from_folder()) && !needs_lookup(services_.shared.options, target))
    return std::nullopt;
  if (target.base->usable() == 0) return LookupResult{.cause = "no worker is ready to look for it"};
  return ask(Lookup::Purpose::kFiles)
      .value_or(LookupResult{.cause = "its folder has not been read yet"});
}

void SourceCheck::note_new_version() {
  is_outdated_ = false;
  delay_.reset();
}

}  // namespace dynamod::gateway
