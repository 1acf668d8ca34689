// Each gateway sees only its own requests, and may be killed. So it stores a use at once if the
// stored one is more than a period older, and a model is deleted one period after its expiry.
#include "gateway/publishing/expiry.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/text/timestamp.h"
#include "base/with_timeout.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::gateway {

namespace {

constexpr int kPeriodsInExpiry = 4;
constexpr Duration kUsePause = std::chrono::seconds(1);

}  // namespace

Async<> Expiry::review_use(ModelPtr known) {
  const kube::ObjectKey key{shared_.options.name_space, known->object.str()};
  CO_TRY(const kinds::DynamoModel model, co_await client_.get<kinds::DynamoModel>(key));
  const Result<WallTime> recorded = parse_time(model.metadata.annotation(kinds::kUsedAtAnnotation));
  stored_[known->name] = recorded.value_or(context_.clock.wall());
  if (!recorded || model.metadata.annotation(kinds::kPublisherAnnotation).empty())
    co_return Result<>();
  const WallTime now = context_.clock.wall();
  const WallTime used =
      std::chrono::floor<std::chrono::seconds>(shared_.activity.last_use(known->name, now));
  if (used > *recorded) {
    const json::object annotations{{kinds::kUsedAtAnnotation, format_time(used)}};
    json::value change{{"metadata", json::object{{"annotations", annotations}}}};
    const client::PatchOptions options{.resource_version = model.metadata.resource_version};
    CO_CHECK(co_await client_.merge_patch<kinds::DynamoModel>(key, std::move(change), options));
    stored_[known->name] = used;
    co_return Result<>();
  }
  if (now - *recorded <= expiry_ + (expiry_ / kPeriodsInExpiry)) co_return Result<>();
  const client::RemoveOptions options{.resource_version = model.metadata.resource_version};
  CO_CHECK(co_await client_.remove<kinds::DynamoModel>(key, options));
  context_.log.info("A published model has expired, and is deleted",
                    {{"model", known->name}, {"publisher", known->publisher.str()}});
  co_return Result<>();
}

Async<> Expiry::review(Duration lead) {
  for (const ModelPtr& model : shared_.router.published("")) {
    const WallTime used = shared_.activity.last_use(model->name, context_.clock.wall());
    if (used - stored_[model->name] <= lead) continue;
    Result<> done = co_await review_use(model);
    if (!done && done.error().kind == Error::Kind::kConflict) done = co_await review_use(model);
    if (!done && done.error().kind != Error::Kind::kNotFound) {
      context_.log.warning("Failed to review the use of a model",
                           {{"model", model->name}, {"error", done.error().message}});
      co_await context_.clock.sleep_for(kUsePause);
    }
  }
  co_return Result<>();
}

Async<> Expiry::run() {
  const Duration period = expiry_ / kPeriodsInExpiry;
  for (;;) {
    for (const SteadyTime end = context_.clock.now() + period; context_.clock.now() < end;) {
      co_await context_.clock.sleep_for(std::min(period, kUsePause));
      CO_CHECK(co_await review(period));
    }
    stored_.clear();
    CO_CHECK(co_await review(Duration::min()));
  }
}

Task<> Expiry::flush() {
  constexpr Duration kFlushLimit = std::chrono::seconds(3);
  if (expiry_ == Duration::zero()) co_return;
  (void)co_await with_timeout(context_.clock, kFlushLimit, "storing the last uses",
                              review(kUsePause));
}

}  // namespace dynamod::gateway
