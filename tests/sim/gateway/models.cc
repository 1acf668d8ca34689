// The history of each object, and the questions that invariants ask of it.
#include "sim/gateway/models.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/hash.h"
#include "kinds/model/folder_model.h"
#include "kube/condition.h"
#include "kube/decode.h"
#include "kube/encode.h"
#include "kube/wire/merge_difference.h"
#include "ui/rollout/model_client.h"

namespace dynamod::sim {

namespace {

constexpr const char* kModelsResource = "dynamomodels";

std::string folder_uri_of(const std::string& name) {
  return std::string(kFolderUri) + name.substr(kFolderPrefix.size());
}

}  // namespace

std::string Models::upload_new_source(const std::string& name, Content content) {
  std::string uri = fmt::format("{}{}/{}", kBucket, name, names_by_uri_.size());
  store_.upload(uri, content);
  names_by_uri_[uri] = name;
  return uri;
}

std::string Models::upload_checkpoint(const std::string& name, Content content) {
  kept_names_.insert(name);
  return last_uris_[name] = upload_new_source(name, content);
}

std::string Models::copy_to_folder(const std::string& name, Content content) {
  environment_.note("copy weights to the folder of " + name);
  const std::string uri = folder_uri_of(name);
  store_.upload(uri, content);
  names_by_uri_[uri] = name;
  return store_.current(uri)->digest;
}

void Models::delete_from_folder(const std::string& name) {
  environment_.note("delete the folder of " + name);
  store_.remove(folder_uri_of(name));
}

json::value Models::placement_patch(const std::string& name, const kinds::Placement& placement) {
  if (placement != kOnDemandOnly) kept_names_.insert(name);
  json::value patch = kube::to_json(placement);
  if (placement == kOnEveryWorker) return nullptr;
  if (!placement.replicas) patch.as_object()["replicas"] = nullptr;
  return patch;
}

void Models::create(const std::string& name, const kinds::Placement& placement) {
  DYN_ASSERT(!is_live(name));
  const std::string uri = last_uris_.contains(name) ? last_uris_.at(name) : upload_new_source(name);
  last_uris_[name] = uri;
  // The predecessor's object may still wait for its finalizer.
  std::string object = stored(name) ? fmt::format("{}-{}", name, lives_.size()) : name;
  std::ranges::replace(object, '/', '.');
  environment_.note(fmt::format("create {} as {} from {}", name, object, uri));
  json::object spec{{"modelName", name},
                    {"baseModelName", kBaseModel},
                    {"modelType", "lora"},
                    {"source", json::object{{"uri", uri}}}};
  if (placement != kOnDemandOnly) kept_names_.insert(name);
  if (placement != kOnEveryWorker) spec["placement"] = kube::to_json(placement);
  const json::value created = environment_.api.put(
      json::object{{"apiVersion", "nvidia.com/v1alpha1"},
                   {"kind", "DynamoModel"},
                   {"metadata", json::object{{"namespace", kNamespace}, {"name", object}}},
                   {"spec", std::move(spec)}});
  live_[name] = lives_.size();
  lives_.push_back({.name = name,
                    .object = object,
                    .uid = string_at(created, "metadata.uid"),
                    .created_at = environment_.loop.now(),
                    .uris = {uri},
                    .served_names = {name}});
}

void Models::remove(const std::string& name) {
  environment_.note("delete " + name);
  Life& life = lives_.at(live_.at(name));
  live_.erase(name);
  for (Acceptance& one : life.accepted) one.until = std::min(one.until, environment_.loop.now());
  for (Acceptance& one : life.canaries) one.until = std::min(one.until, environment_.loop.now());
  environment_.api.remove(kModelsResource, kNamespace, life.object);
}

void Models::patch_spec(const std::string& name, json::object spec) {
  environment_.note(fmt::format("patch {}: {}", name, encode_json(spec)));
  environment_.api.patch(kModelsResource, kNamespace, lives_.at(live_.at(name)).object,
                         json::object{{"spec", std::move(spec)}});
}

void Models::set_placement(const std::string& name, const kinds::Placement& placement) {
  patch_spec(name, json::object{{"placement", placement_patch(name, placement)}});
}

void Models::edit(const std::string& name,
                  const std::function<void(kinds::DynamoModelSpec&)>& change) {
  const kinds::DynamoModel model = get(name);
  kinds::DynamoModelSpec spec = model.spec;
  change(spec);
  if (const Result<> valid = rollout::validate_change(model, spec); !valid)
    environment_.violate(valid.error().message);
  Life& life = lives_.at(live_.at(name));
  life.uris.insert(spec.source->uri);
  if (spec.canary) life.uris.insert(spec.canary->source.uri);
  if (spec.model_name != model.spec.model_name) life.served_names.push_back(spec.model_name);
  last_uris_[name] = spec.source->uri;
  patch_spec(name, kube::merge_difference(kube::to_json(model.spec).get_object(),
                                          kube::to_json(spec).get_object()));
}

// No simulated time passes between the two patches, so the operator reconciles them together.
void Models::propose(const std::string& name, const kinds::DynamoModelSpec& spec,
                     const std::optional<kinds::Proposal>& proposal) {
  edit(name, [&](kinds::DynamoModelSpec& stored) { stored = spec; });
  if (!proposal) return;
  annotate(name, kinds::kReconcileAnnotation,
           kinds::encode_proposal(*proposal, std::to_string(++reconcile_requests_)));
}

void Models::request_reconcile(const std::string& name) {
  environment_.note("request a reconcile of " + name);
  annotate(name, kinds::kReconcileAnnotation, std::to_string(++reconcile_requests_));
}

void Models::annotate(const std::string& name, std::string_view key, const std::string& value) {
  const json::object annotations{{key, value}};
  environment_.api.patch(kModelsResource, kNamespace, lives_.at(live_.at(name)).object,
                         json::object{{"metadata", json::object{{"annotations", annotations}}}});
}

void Models::update_source(const std::string& name, Content content) {
  edit(name, [&](kinds::DynamoModelSpec& spec) {
    spec.source->uri = upload_new_source(name, content);
    spec.source->digest.clear();
  });
}

void Models::overwrite_source(const std::string& name, Content content) {
  environment_.note("overwrite the source of " + name);
  store_.upload(last_uris_.at(name), content);
}

std::string Models::start_canary(const std::string& name, int weight, bool is_uploaded) {
  std::string uri = upload_new_source(name, is_uploaded ? Content::kGood : Content::kMissing);
  lives_.at(live_.at(name)).uris.insert(uri);
  const json::object canary{{"source", json::object{{"uri", uri}}}, {"weight", weight}};
  patch_spec(name, json::object{{"canary", canary}});
  return uri;
}

void Models::promote_canary(const std::string& name) {
  const std::string uri = stored(lives_.at(live_.at(name)).object)->spec.canary->source.uri;
  last_uris_[name] = uri;
  patch_spec(name, json::object{{"source", json::object{{"uri", uri}}}, {"canary", nullptr}});
}

std::optional<kinds::DynamoModel> Models::stored(const std::string& object) const {
  const auto document = environment_.api.find(kModelsResource, kNamespace, object);
  if (!document) return std::nullopt;
  std::vector<kube::Problem> problems;
  return kube::from_json<kinds::DynamoModel>(*document, problems);
}

kinds::DynamoModel Models::get(const std::string& name) const {
  return *stored(lives_.at(live_.at(name)).object);
}

std::vector<kinds::SourceRevision> Models::history(const std::string& name) const {
  std::vector<kinds::SourceRevision> revisions;
  for (const json::value& document : environment_.api.all("controllerrevisions")) {
    const json::value* owner =
        find_json(document, "metadata.labels")->get_object().if_contains(kinds::kModelUidLabel);
    std::vector<kube::Problem> problems;
    if (owner != nullptr && owner->get_string() == uid(name))
      revisions.push_back(kube::from_json<kinds::SourceRevision>(document, problems));
  }
  std::ranges::sort(revisions, {}, &kinds::SourceRevision::revision);
  return revisions;
}

void Models::observe(const std::string& object) {
  const auto model = stored(object);
  if (!model) return;
  Life& life = life_of(*model);
  if (model->metadata.deleting()) return record_acceptance(object, life.accepted, std::nullopt);
  if (!model->metadata.annotation(kinds::kPublisherAnnotation).empty())
    life.uris.insert(model->spec.source->uri);
  if (kinds::is_folder_model(model->metadata))
    life.uris.insert(folder_uri_of(model->spec.model_name));
  record_acceptance(object, life.accepted, model->status.accepted);
  if (const auto& canary = model->status.canary; canary || !life.canaries.empty())
    record_acceptance(object + "'s canary", life.canaries,
                      canary ? canary->accepted : std::nullopt);
}

// A published model is first seen when its gateway writes it.
Models::Life& Models::life_of(const kinds::DynamoModel& model) {
  const auto found = std::ranges::find(lives_, model.metadata.uid, &Life::uid);
  if (found != lives_.end()) return *found;
  return lives_.emplace_back(model.spec.model_name, model.metadata.name, model.metadata.uid,
                             environment_.loop.now());
}

void Models::record_acceptance(const std::string& object, std::vector<Acceptance>& history,
                               const std::optional<kinds::AcceptedVersion>& version) {
  if (!history.empty() && history.back().until == SteadyTime::max()) {
    if (history.back().version == version) return;
    history.back().until = environment_.loop.now();
  }
  environment_.note(fmt::format("{} accepts {}", object,
                                version ? encode_json(kube::to_json(*version)) : "nothing"));
  if (version) history.push_back({*version});
}

std::vector<std::string> Models::live_names() const {
  std::vector<std::string> names;
  for (const auto& [name, index] : live_) names.push_back(name);
  return names;
}

std::string Models::latest_digest(const std::string& name) const {
  return store_.current(last_uris_.at(name))->digest;
}

bool Models::owns(const Life& life, const Upload& upload) {
  return life.uris.contains(upload.uri) && upload.replaced_at > life.created_at;
}

bool Models::may_answer(const std::string& name, const std::string& digest,
                        SteadyTime since) const {
  const Upload* upload = store_.with_digest(digest);
  if (upload == nullptr) return false;
  const std::string hash = sha256_hex(upload->uri);
  const auto is_match = [&](const Acceptance& one) {
    if (one.until < since || one.version.model_name != name || one.version.source_hash != hash)
      return false;
    if (!one.version.digest.empty()) return one.version.digest == "sha256:" + digest;
    return one.version.revision.empty() || one.version.revision == upload->revision;
  };
  return std::ranges::any_of(lives_, [&](const Life& life) {
    return owns(life, *upload) && (std::ranges::any_of(life.accepted, is_match) ||
                                   std::ranges::any_of(life.canaries, is_match));
  });
}

bool Models::is_of_live_model(const std::string& digest) const {
  const Upload& upload = *store_.with_digest(digest);
  const auto live = live_.find(names_by_uri_.at(upload.uri));
  return live != live_.end() && owns(lives_.at(live->second), upload);
}

bool Models::may_be_kept(const std::string& digest) const {
  return kept_names_.contains(names_by_uri_.at(store_.with_digest(digest)->uri));
}

std::string Models::unsettled() const {
  for (const json::value& document : environment_.api.all(kModelsResource)) {
    std::vector<kube::Problem> problems;
    const auto model = kube::from_json<kinds::DynamoModel>(document, problems);
    const kinds::DynamoModelStatus& status = model.status;
    const kube::Condition* ready = kube::find_condition(status.conditions, kinds::kReadyCondition);
    const bool is_settled = !model.metadata.deleting() && ready != nullptr &&
                            ready->status == kube::ConditionStatus::kTrue &&
                            status.observed_generation == model.metadata.generation &&
                            status.accepted &&
                            status.accepted->source_hash == sha256_hex(model.spec.source->uri);
    if (!is_settled) return encode_json(document);
  }
  return "";
}

}  // namespace dynamod::sim
