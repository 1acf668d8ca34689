// Patches carry the resourceVersion, so two people never overwrite each other's change.
#include "ui/rollout/model_client.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "kinds/model/assessment.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kinds/names.h"
#include "kube/event.h"
#include "kube/wire/merge_difference.h"

namespace dynamod::rollout {

namespace {

// The operator's status writes conflict with a patch too, at most a few times a second.
constexpr int kPatchAttemptsMax = 10;
constexpr Duration kFirstPoll = std::chrono::milliseconds(50);
constexpr Duration kPollIntervalMax = std::chrono::seconds(1);
// The operator records its warnings just after the object has gone. They are likely if it has
// waited for a worker, so they then get longer to arrive.
constexpr Duration kEventDelay = std::chrono::milliseconds(100);
constexpr Duration kSlowDeletion = std::chrono::seconds(1);
constexpr std::size_t kPodsNamedMax = 5;

std::string unfinished_deletion_text(const kinds::DynamoModel& model) {
  if (model.metadata.has_finalizer(kinds::kWeightsFinalizer))
    return " is kept while a workload names it in dynamod.dev/weights";
  std::vector<std::string> pods;
  for (const kinds::ModelEndpoint& endpoint : model.status.endpoints) {
    if (pods.size() < kPodsNamedMax) pods.push_back(endpoint.pod_name.str());
  }
  // A model without kept copies has no endpoints, so its condition names the workers.
  const kube::Condition* ready = kinds::assess(model).ready;
  if (pods.empty() && ready != nullptr && ready->reason == kinds::Reason::kNoReadyEndpoints)
    return " is still being unloaded. " + ready->message;
  return fmt::format(" is still being unloaded{}{}", pods.empty() ? "" : " from ",
                     fmt::join(pods, ", "));
}

bool is_temporary(const Error& error) {
  using enum Error::Kind;
  return error.is_timeout() ||
         std::ranges::count(std::array{kUnavailable, kMayHaveArrived, kServerTimeout, kRateLimited},
                            error.kind) > 0;
}

}  // namespace

Result<> validate_change(const kinds::DynamoModel& model, const kinds::DynamoModelSpec& spec) {
  const kube::Verdict verdict =
      kinds::validate_update(model, {.metadata = model.metadata, .spec = spec});
  if (verdict.ok()) return {};
  return fail(Error::Kind::kInvalid, fmt::format("{} would be invalid: {}", object_name(model),
                                                 kube::problems_text(verdict.problems)));
}

Async<std::vector<kinds::SourceRevision>> ModelClient::history(kinds::DynamoModel model) {
  const client::ListQuery query{
      .ns = model.metadata.ns,
      .label_selector = fmt::format("{}={}", kinds::kModelUidLabel, model.metadata.uid)};
  CO_TRY(auto revisions, co_await client_.list<kinds::SourceRevision>(query));
  std::ranges::sort(revisions, {}, &kinds::SourceRevision::revision);
  co_return revisions;
}

Async<std::vector<std::string>> ModelClient::remove(kinds::DynamoModel model, Duration limit,
                                                    OnWaiting on_waiting) {
  const kube::ObjectKey key = model.metadata.key();
  client::RemoveOptions options;
  options.uid = model.metadata.uid;
  CO_CHECK(co_await client_.remove<kinds::DynamoModel>(key, options));
  if (limit == Duration::zero()) co_return std::vector<std::string>();
  const SteadyTime start = clock_.now();
  std::string reported;
  for (Duration pause = kFirstPoll;; pause = std::min(2 * pause, kPollIntervalMax)) {
    const auto stored = co_await client_.get<kinds::DynamoModel>(key);
    if (stored ? stored->metadata.uid != model.metadata.uid
               : stored.error().kind == Error::Kind::kNotFound)
      break;
    if (!stored && !is_temporary(stored.error())) co_return std::unexpected(stored.error());
    const std::string text = object_name(model) + unfinished_deletion_text(stored.value_or(model));
    if (clock_.now() >= start + limit) co_return fail(Error::Kind::kTimeout, text);
    if (on_waiting && clock_.now() > start + kSlowDeletion && std::exchange(reported, text) != text)
      on_waiting(text);
    co_await clock_.sleep_for(pause);
  }
  const Duration took = clock_.now() - start;
  co_return co_await deletion_warnings(model.metadata, took);
}

Task<std::vector<std::string>> ModelClient::deletion_warnings(kube::ObjectMeta deleted,
                                                              Duration took) {
  const Duration delay = took < kSlowDeletion ? kEventDelay : kSlowDeletion;
  co_await clock_.sleep_for(delay);
  const client::ListQuery query{.ns = deleted.ns, .field_selector = "regarding.uid=" + deleted.uid};
  auto events = co_await client_.list<kube::Event>(query);
  std::vector<std::string> warnings;
  if (!events) co_return warnings;
  for (kube::Event& event : *events) {
    if (event.reason == "LoRAUnloadFailed" || event.reason == "CopiesNotErased")
      warnings.push_back(std::move(event.note));
  }
  co_return warnings;
}

Async<kinds::DynamoModel> ModelClient::change_spec(kinds::DynamoModel model,
                                                   kinds::DynamoModelSpec spec,
                                                   json::object annotations) {
  CO_CHECK(validate_change(model, spec));
  json::value patch = {{"spec", kube::merge_difference(kube::to_json(model.spec).get_object(),
                                                       kube::to_json(spec).get_object())}};
  if (!annotations.empty())
    patch.get_object()["metadata"] = json::object{{"annotations", std::move(annotations)}};
  for (int attempt = 1;; ++attempt) {
    const client::PatchOptions options{.resource_version = model.metadata.resource_version};
    auto stored =
        co_await client_.merge_patch<kinds::DynamoModel>(model.metadata.key(), patch, options);
    if (stored && spec.canary && !stored->spec.canary) {
      co_return fail(
          Error::Kind::kInvalid,
          "the cluster's DynamoModel CRD has no field spec.canary; upgrade dynamod there");
    }
    if (stored || stored.error().kind != Error::Kind::kConflict || attempt == kPatchAttemptsMax)
      co_return stored;
    CO_TRY(model, co_await read_again(model.metadata));
  }
}

Async<Waited> ModelClient::wait(kinds::DynamoModel model, Wait wait) {
  const SteadyTime deadline = clock_.now() + wait.limit;
  Progress progress = wait.progress_of(model);
  std::string reported;
  for (Duration pause = kFirstPoll; progress.stage == Stage::kWaiting && clock_.now() < deadline;
       pause = std::min(2 * pause, kPollIntervalMax)) {
    // Most changes take effect before the first poll, and need no report.
    if (wait.on_waiting && pause > kFirstPoll && progress.text != reported) {
      reported = progress.text;
      wait.on_waiting(reported);
    }
    co_await clock_.sleep_for(pause);
    auto current = co_await read_again(model.metadata);
    if (!current && !is_temporary(current.error())) co_return std::unexpected(current.error());
    progress = current ? wait.progress_of(*current) : Progress{.text = current.error().message};
    if (current) model = *std::move(current);
  }
  co_return Waited{std::move(model), std::move(progress)};
}

Async<kinds::DynamoModel> ModelClient::read_again(kube::ObjectMeta known) {
  CO_TRY(auto model, co_await client_.get<kinds::DynamoModel>(known.key()));
  if (model.metadata.uid == known.uid && model.metadata.generation == known.generation)
    co_return model;
  co_return fail(Error::Kind::kConflict,
                 object_name(model) + " was changed by another client meanwhile; review its spec");
}

}  // namespace dynamod::rollout
