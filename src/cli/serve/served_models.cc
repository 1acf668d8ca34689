// A refusal is an annotation, which kinds::assess() reads.
#include "cli/serve/served_models.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/copies/record_files.h"
#include "adapter/revision.h"
#include "adapter/verify/template_files.h"
#include "base/document/json_fields.h"
#include "base/system/files.h"
#include "base/text/hash.h"
#include "install/install_names.h"
#include "kinds/model/assessment.h"
#include "kinds/model/wait.h"
#include "kinds/names.h"
#include "kube/wire/merge_difference.h"
#include "local/serve/remembered_models.h"
#include "protocol/lora/plain_message.h"
#include "ui/check_report.h"

namespace dynamod::cli {

namespace {

using kinds::DynamoModel;

// The operator's status writes conflict with a patch too.
constexpr int kServePatchAttemptsMax = 10;

Async<json::value> apply_model(client::KubeClient* client, json::object model) {
  make_object(model, "metadata")["namespace"] = kDefaultNamespace;
  const client::ApplyOptions options{.field_manager = std::string(serve::kServeManager)};
  co_return co_await client->apply(DynamoModel::kType, std::move(model), options);
}

// If the record cannot be written, agents read the source.
Task<> record_read(Offload* pool, std::string cache_dir, std::string uid, CheckedModel model) {
  if (model.digest().empty()) co_return;
  auto write = [cache_dir, uid, model] {
    const std::string digest = model.digest().substr(model.digest().find(':') + 1);
    const adapter::ContentRead read{
        .source = sha256_hex(model.adapter.uri),
        .digest = digest,
        .revision = adapter::content_revision(digest),
        .chat_template = adapter::encode_template(
            adapter::read_chat_template(*make_real_files(), model.adapter.path))};
    return adapter::update_record(
        cache_dir, uid, [&read](adapter::ModelRecord& record) { add_read(record, read); });
  };
  (void)co_await offload(*pool, std::move(write));
}

kinds::Snapshots with_seen(kinds::Snapshots snapshots, const CheckedModel& model,
                           const kinds::DynamoModelSpec& spec) {
  snapshots.note_seen({model.adapter.uri, model.adapter.stamp, model.digest()}, spec);
  return snapshots;
}

json::object update_patch(const DynamoModel& stored, const CheckedModel& model) {
  kinds::DynamoModelSpec spec = stored.spec;
  if (!spec.source || spec.source->uri != model.adapter.uri)
    spec.source = {.uri = model.adapter.uri};
  spec.source->digest = kinds::takes_snapshots(*spec.source) ? model.digest() : "";
  const bool was_refused = !stored.metadata.annotation(kinds::kRefusedCheckpointAnnotation).empty();
  if (was_refused && !stored.status.accepted) spec.suspend = false;
  json::object annotations = object_at(model.manifest, "metadata.annotations");
  annotations[kinds::kRefusedCheckpointAnnotation] = nullptr;
  if (kinds::takes_snapshots(*spec.source)) {
    annotations[kinds::kSnapshotsAnnotation] = kinds::encode_snapshots(
        with_seen(kinds::snapshots_of(stored).value_or(kinds::Snapshots()), model, spec));
  }
  return {{"metadata", json::object{{"annotations", std::move(annotations)}}},
          {"spec", kube::merge_difference(kube::to_json(stored.spec).get_object(),
                                          kube::to_json(spec).get_object())}};
}

}  // namespace

kube::ObjectKey model_key(std::string object) {
  return {std::string(kDefaultNamespace), std::move(object)};
}

std::string CheckedModel::object() const {
  return std::string(text_at(manifest, "metadata.name"));
}

std::string CheckedModel::digest() const {
  return std::string(text_at(manifest, "spec.source.digest"));
}

Async<> apply_checked_model(client::KubeClient* client, Offload* pool, std::string cache_dir,
                            CheckedModel model) {
  const kube::ObjectKey key = model_key(model.object());
  for (int attempt = 1;; ++attempt) {
    const Result<DynamoModel> stored = co_await client->get<DynamoModel>(key);
    if (!stored && stored.error().kind == Error::Kind::kNotFound) break;
    if (!stored) co_return std::unexpected(stored.error());
    // The record must be there before an agent hears of the digest.
    co_await record_read(pool, cache_dir, stored->metadata.uid, model);
    const client::PatchOptions options{.resource_version = stored->metadata.resource_version};
    const Result<json::value> patched = co_await client->merge_patch(
        DynamoModel::kType, key, update_patch(*stored, model), options);
    if (patched) co_return Result<>();
    if (patched.error().kind != Error::Kind::kConflict || attempt == kServePatchAttemptsMax)
      co_return std::unexpected(patched.error());
  }
  if (!model.adapter.path.empty()) {
    const std::string snapshots = kinds::encode_snapshots(with_seen({}, model, {}));
    make_object(make_object(model.manifest, "metadata"),
                "annotations")[kinds::kSnapshotsAnnotation] = snapshots;
  }
  CO_TRY(const json::value created, co_await apply_model(client, model.manifest));
  co_await record_read(pool, cache_dir, string_at(created, "metadata.uid"), model);
  co_return Result<>();
}

Async<> annotate_model(client::KubeClient* client, std::string object, std::string_view name,
                       json::value value) {
  json::object patch;
  make_object(make_object(patch, "metadata"), "annotations")[name] = std::move(value);
  const client::PatchOptions options;
  CO_CHECK(co_await client->merge_patch(DynamoModel::kType, model_key(std::move(object)),
                                        std::move(patch), options));
  co_return Result<>();
}

Async<> record_refusal(client::KubeClient* client, serve::ModelManifests* manifests,
                       serve::FoundAdapter adapter, Error error) {
  Result<json::object> manifest = manifests->manifest(adapter, "");
  if (!manifest) co_return Result<>();  // no model can have its name
  const kube::ObjectKey key = model_key(std::string(text_at(*manifest, "metadata.name")));
  const Result<DynamoModel> stored = co_await client->get<DynamoModel>(key);
  if (!stored && stored.error().kind != Error::Kind::kNotFound)
    co_return std::unexpected(stored.error());
  json::value text(
      fmt::format("{} {}", stored ? stored->metadata.generation : 1, report_line(error.message)));
  if (stored) {
    co_return co_await annotate_model(client, key.name, kinds::kRefusedCheckpointAnnotation,
                                      std::move(text));
  }
  make_object(*manifest, "spec")["suspend"] = true;
  make_object(make_object(*manifest, "metadata"),
              "annotations")[kinds::kRefusedCheckpointAnnotation] = std::move(text);
  CO_CHECK(co_await apply_model(client, *std::move(manifest)));
  co_return Result<>();
}

bool has_outcome(const DynamoModel& model) {
  if (model.status.observed_generation < model.metadata.generation) return false;
  const kinds::Assessment found = kinds::assess(model);
  return found.is_ready() || kinds::ends_wait(found.reason);
}

std::string failure_text(const DynamoModel& model) {
  const kinds::Assessment found = kinds::assess(model);
  return fmt::format("{}: {}: {} (`dynamod why {}` has the fix)", model.spec.model_name,
                     found.reason, report_line(lora::plain_message(found.message)),
                     model.metadata.name);
}

Duration poll_pause(Duration took) {
  constexpr Duration kPeriod = std::chrono::milliseconds(250);
  constexpr int kPauseFactor = 10;  // a slow poll takes at most a tenth of the time
  return std::max(kPeriod, kPauseFactor * took);
}

}  // namespace dynamod::cli
