#include "controllers/model/history_recorder.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "controllers/model/planning/tracking.h"
#include "controllers/model/state/revisions.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::controllers::model {

namespace {

using kinds::DynamoModel;
using kinds::SourceRevision;

bool is_refusal(const Error& error) {
  using enum Error::Kind;
  return error.kind == kForbidden || error.kind == kNotFound || error.kind == kInvalid ||
         error.kind == kBadRequest;
}

}  // namespace

HistoryView HistoryRecorder::observe(const ModelWorld& world, const kinds::SourcePolicy& policy) {
  const kube::ObjectKey key = world.model->metadata.key();
  auto adoption = adoptions_.find(key);
  std::optional<HistoryRecord> unstored;
  if (adoption != adoptions_.end() && adoption->second.record.uid == world.model->metadata.uid)
    unstored = adoption->second.record;
  HistoryView view = describe_history(world, policy, unstored);
  if (view.stored || !view.record || !world.applied) {
    adoptions_.erase(key);
    return view;
  }
  if (!unstored) {
    last_adoption_ = std::max(last_adoption_, services_.clock.now()) + kAdoptionPause;
    adoption = adoptions_.insert_or_assign(key, Adoption{*view.record, last_adoption_}).first;
  }
  if (!view.replaced) adoption->second.record = *view.record;
  view.adopt_at = adoption->second.at;
  return view;
}

void HistoryRecorder::forget(const kube::ObjectKey& key) {
  adoptions_.erase(key);
  failures_.erase(key);
}

Async<std::vector<std::string>> HistoryRecorder::record(ModelPtr model,
                                                        std::optional<kinds::PastSource> replaced) {
  Result<std::vector<std::string>> written = co_await write_revisions(model, replaced);
  const kube::ObjectKey key = model->metadata.key();
  if (!written) {
    if (written.error().kind == Error::Kind::kCancelled) co_return written;
    if (!is_refusal(written.error()) && ++failures_[key] < kRecordAttemptsMax) co_return written;
  }
  failures_.erase(key);
  const std::optional<HistoryRecord> stored = history_of(*model);
  if (!written && (replaced || !stored)) {
    // An admission webhook's refusal may quote the URI.
    std::string cause = lora::worker_text(written.error().message);
    if (written.error().kind == Error::Kind::kForbidden)
      cause += "; grant the operator list, create and delete on controllerrevisions.apps";
    services_.log.warning("Failed to record the previous source",
                          {{"model", key.text()}, {"error", cause}});
    services_.events.record(
        kube::reference_to(DynamoModel::kType, model->metadata), runtime::EventType::kWarning,
        "HistoryNotRecorded",
        "The update goes on, but a rollback may not find the previous source: " + cause);
  }
  if (written) co_return written;
  co_return stored && stored->digests ? *stored->digests : std::vector<std::string>();
}

Async<std::vector<std::string>> HistoryRecorder::write_revisions(
    ModelPtr model, std::optional<kinds::PastSource> replaced) {
  const kube::ObjectMeta& meta = model->metadata;
  const std::string uid =
      replaced ? meta.uid : annotated_history(*model).value_or(HistoryRecord()).uid;
  if (uid.empty()) co_return std::vector<std::string>();
  const client::ListQuery query{.ns = meta.ns,
                                .label_selector = fmt::format("{}={}", kinds::kModelUidLabel, uid)};
  CO_TRY(auto existing, co_await services_.client.list<SourceRevision>(query));
  const RevisionChanges changes =
      replaced ? plan_revisions(*model, *replaced, existing) : plan_restore(meta, existing);
  for (const SourceRevision& revision : changes.create) {
    json::value document = kube::to_json(revision);
    services_.faults.at("model.before_revision");
    const auto made = co_await services_.client.create(SourceRevision::kType, std::move(document));
    if (replaced || (!made && made.error().kind != Error::Kind::kAlreadyExists)) CO_CHECK(made);
    services_.faults.at("model.after_revision");
  }
  const client::RemoveOptions options;
  for (const kube::ObjectKey& key : changes.remove) {
    const Result<> removed = co_await services_.client.remove(SourceRevision::kType, key, options);
    services_.faults.at("model.after_prune");
    if (!removed && removed.error().kind != Error::Kind::kNotFound)
      co_return std::unexpected(removed.error());
  }
  co_return served_digests(std::move(existing), changes);
}

}  // namespace dynamod::controllers::model
