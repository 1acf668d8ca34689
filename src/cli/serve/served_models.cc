// A refusal is an annotation, which kinds::assess() reads.
#include "cli/serve/served_models.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/copies/record_files.h"
#include "adapter/revision.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "install/install_names.h"
#include "kinds/model/assessment.h"
#include "kinds/model/wait.h"
#include "kinds/names.h"
#include "protocol/lora/plain_message.h"
#include "ui/check_report.h"

namespace dynamod::cli {

namespace {

using kinds::DynamoModel;

Async<json::value> apply_model(client::KubeClient* client, json::object model) {
  make_object(model, "metadata")["namespace"] = kDefaultNamespace;
  const client::ApplyOptions options{.field_manager = "dynamod-serve"};
  co_return co_await client->apply(DynamoModel::kType, std::move(model), options);
}

// If the record cannot be written, agents read the source.
Task<> record_read(Offload* pool, std::string cache_dir, std::string uid,
                   adapter::ContentRead read) {
  auto write = [cache_dir, uid, read] {
    return adapter::update_record(
        cache_dir, uid, [&read](adapter::ModelRecord& record) { add_read(record, read); });
  };
  (void)co_await offload(*pool, std::move(write));
}

// Null removes it.
Async<> set_refusal(client::KubeClient* client, kube::ObjectKey key, json::value text) {
  json::object patch;
  make_object(make_object(patch, "metadata"), "annotations")[kinds::kRefusedCheckpointAnnotation] =
      std::move(text);
  const client::PatchOptions options;
  CO_CHECK(
      co_await client->merge_patch(DynamoModel::kType, std::move(key), std::move(patch), options));
  co_return Result<>();
}

}  // namespace

kube::ObjectKey model_key(std::string object) {
  return {std::string(kDefaultNamespace), std::move(object)};
}

Async<> apply_checked_model(client::KubeClient* client, Offload* pool, std::string cache_dir,
                            json::object model) {
  const std::string digest(text_at(model, "spec.source.digest"));
  const adapter::ContentRead read{
      .source = sha256_hex(text_at(model, "spec.source.uri")),
      .digest = digest.substr(digest.find(':') + 1),
      .revision = adapter::content_revision(digest.substr(digest.find(':') + 1))};
  const kube::ObjectKey key = model_key(std::string(text_at(model, "metadata.name")));
  // The record must be there before an agent hears of the digest, and a new model has no UID yet.
  const Result<DynamoModel> stored = co_await client->get<DynamoModel>(key);
  if (stored && !digest.empty()) co_await record_read(pool, cache_dir, stored->metadata.uid, read);
  CO_TRY(const json::value applied, co_await apply_model(client, std::move(model)));
  if (!stored && !digest.empty())
    co_await record_read(pool, cache_dir, string_at(applied, "metadata.uid"), read);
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
  if (stored) co_return co_await set_refusal(client, key, std::move(text));
  make_object(*manifest, "spec")["suspend"] = true;
  make_object(make_object(*manifest, "metadata"),
              "annotations")[kinds::kRefusedCheckpointAnnotation] = std::move(text);
  CO_CHECK(co_await apply_model(client, *std::move(manifest)));
  co_return Result<>();
}

Async<> clear_refusal(client::KubeClient* client, std::string object) {
  return set_refusal(client, model_key(std::move(object)), nullptr);
}

bool has_outcome(const DynamoModel& model) {
  if (model.status.observed_generation < model.metadata.generation) return false;
  const kinds::Assessment found = kinds::assess(model);
  return found.is_ready() || kinds::ends_wait(found.reason);
}

std::string failure_text(const DynamoModel& model) {
  const kinds::Assessment found = kinds::assess(model);
  return fmt::format("{}: {}: {} (`dynamod why {}` has the fix)", model.spec.model_name,
                     found.reason, report_line(lora::plain_message(found.message)), model.metadata.name);
}

Duration poll_pause(Duration took) {
  constexpr Duration kPeriod = std::chrono::milliseconds(250);
  constexpr int kPauseFactor = 10;  // a slow poll takes at most a tenth of the time
  return std::max(kPeriod, kPauseFactor * took);
}

}  // namespace dynamod::cli
