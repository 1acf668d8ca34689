// Each gateway sees only its own requests. So each records its last use in the object, once in a
// period, and a model is deleted only when the others have had a period to do so too.
#include "gateway/publishing/expiry.h"

#include <chrono>
#include <string>
#include <utility>

#include "base/text/timestamp.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::gateway {

namespace {

constexpr int kPeriodsInExpiry = 4;

Async<> review_use(const Context* context, SharedState* shared, client::KubeClient* client,
                   ModelPtr known) {
  const kube::ObjectKey key{shared->options.name_space, known->object.str()};
  CO_TRY(const kinds::DynamoModel model, co_await client->get<kinds::DynamoModel>(key));
  const Result<WallTime> recorded = parse_time(model.metadata.annotation(kinds::kUsedAtAnnotation));
  if (!recorded || model.metadata.annotation(kinds::kPublisherAnnotation).empty())
    co_return Result<>();
  const WallTime now = context->clock.wall();
  const WallTime used =
      std::chrono::floor<std::chrono::seconds>(shared->activity.last_use(known->name, now));
  if (used > *recorded) {
    const json::object annotations{{kinds::kUsedAtAnnotation, format_time(used)}};
    json::value change{{"metadata", json::object{{"annotations", annotations}}}};
    const client::PatchOptions options{.resource_version = model.metadata.resource_version};
    CO_CHECK(co_await client->merge_patch<kinds::DynamoModel>(key, std::move(change), options));
    co_return Result<>();
  }
  const Duration expiry = shared->options.publish.expiry;
  if (now - *recorded <= expiry + (expiry / kPeriodsInExpiry)) co_return Result<>();
  const client::RemoveOptions options{.resource_version = model.metadata.resource_version};
  CO_CHECK(co_await client->remove<kinds::DynamoModel>(key, options));
  context->log.info("A published model has expired, and is deleted",
                    {{"model", known->name}, {"publisher", known->publisher.str()}});
  co_return Result<>();
}

}  // namespace

Async<> expire_published_models(const Context* context, SharedState* shared,
                                client::KubeClient* client) {
  const Duration period = shared->options.publish.expiry / kPeriodsInExpiry;
  for (;;) {
    co_await context->clock.sleep_for(period);
    for (const ModelPtr& model : shared->router.published("")) {
      Result<> done = co_await review_use(context, shared, client, model);
      if (!done && done.error().kind == Error::Kind::kConflict)
        done = co_await review_use(context, shared, client, model);
      if (!done && done.error().kind != Error::Kind::kNotFound) {
        context->log.warning("Failed to review the use of a published model",
                             {{"model", model->name}, {"error", done.error().message}});
      }
    }
  }
}

}  // namespace dynamod::gateway
