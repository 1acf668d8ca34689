// A refusal is an annotation, which kinds::assess() reads.
#include "cli/serve/served_models.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "install/install_names.h"
#include "kinds/model/assessment.h"
#include "kinds/model/proposal.h"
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
  json::object& metadata = make_object(model, "metadata");
  metadata["namespace"] = kDefaultNamespace;
  make_object(metadata, "annotations")[kinds::kIfLostAnnotation] = kinds::kIfLostFails;
  const client::ApplyOptions options{.field_manager = std::string(serve::kServeManager)};
  co_return co_await client->apply(DynamoModel::kType, std::move(model), options);
}

std::string files_proposal(const CheckedModel& model, WallTime now) {
  return kinds::encode_proposal({.kind = kinds::Proposal::Kind::kFiles, .digest = model.digest},
                                format_micro_time(now));
}

// Returns an empty object if the model stays as it is, as most do at a restart.
json::object update_patch(const DynamoModel& stored, const CheckedModel& model, WallTime now) {
  kinds::DynamoModelSpec spec = stored.spec;
  const bool moves = !model.keeps_source && (!spec.source || spec.source->uri != model.adapter.uri);
  if (moves) spec.source = {.uri = model.adapter.uri};
  // Its host slot went to another adapter when it was parked.
  if (kinds::is_parked(stored.metadata) && !spec.placement &&
      !object_at(model.manifest, "spec.placement").empty())
    spec.placement = {.policy = kinds::PlacementPolicy::kOnDemand};
  const bool was_refused = !stored.metadata.annotation(kinds::kRefusedCheckpointAnnotation).empty();
  if (was_refused && !stored.status.accepted) spec.suspend = false;
  json::object annotations = object_at(model.manifest, "metadata.annotations");
  annotations[kinds::kRefusedCheckpointAnnotation] = nullptr;
  annotations[kinds::kParkedAnnotation] = nullptr;
  if (moves || (!model.keeps_source && !model.digest.empty()))
    annotations[kinds::kReconcileAnnotation] = files_proposal(model, now);
  json::object changes;
  for (const auto& [name, value] : annotations) {
    if (text_in(annotations, name) != stored.metadata.annotation(name)) changes[name] = value;
  }
  json::object difference = kube::merge_difference(kube::to_json(stored.spec).get_object(),
                                                   kube::to_json(spec).get_object());
  if (changes.empty() && difference.empty()) return {};
  return {{"metadata", json::object{{"annotations", std::move(changes)}}},
          {"spec", std::move(difference)}};
}

}  // namespace

kube::ObjectKey model_key(std::string object) {
  return {std::string(kDefaultNamespace), std::move(object)};
}

std::string CheckedModel::object() const {
  return std::string(text_at(manifest, "metadata.name"));
}

Async<> apply_checked_model(client::KubeClient* client, CheckedModel model, WallTime now) {
  const kube::ObjectKey key = model_key(model.object());
  for (int attempt = 1;; ++attempt) {
    const Result<DynamoModel> stored = co_await client->get<DynamoModel>(key);
    if (!stored && stored.error().kind == Error::Kind::kNotFound) break;
    if (!stored) co_return std::unexpected(stored.error());
    const client::PatchOptions options{.resource_version = stored->metadata.resource_version};
    json::object patch = update_patch(*stored, model, now);
    if (patch.empty()) co_return Result<>();
    const Result<json::value> patched =
        co_await client->merge_patch(DynamoModel::kType, key, std::move(patch), options);
    if (patched) co_return Result<>();
    if (patched.error().kind != Error::Kind::kConflict || attempt == kServePatchAttemptsMax)
      co_return std::unexpected(patched.error());
  }
  if (!model.digest.empty()) {
    json::object& annotations = make_object(make_object(model.manifest, "metadata"), "annotations");
    annotations[kinds::kReconcileAnnotation] = files_proposal(model, now);
  }
  CO_CHECK(co_await apply_model(client, std::move(model.manifest)));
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
  Result<json::object> manifest = manifests->manifest(adapter);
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
  if (kinds::has_pending_request(model) && !model.spec.suspend) return false;
  const kinds::Assessment found = kinds::assess(model);
  if (found.reason == kinds::Reason::kKept) return kinds::is_parked(model.metadata);
  return (found.is_ready() && !kinds::is_update_pending(model)) || kinds::ends_wait(found.reason);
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
