#include "gateway/catalogue/model.h"

#include <algorithm>
#include <vector>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/timestamp.h"
#include "base/text/url.h"
#include "gateway/folders/folder_reach.h"
#include "gateway/folders/lookup_errors.h"
#include "gateway/tenants/model_access.h"
#include "kinds/model/assessment.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "kinds/names.h"
#include "kube/decode.h"
#include "protocol/lora/source_terms.h"
#include "protocol/placement/holdings.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {

namespace {

using kinds::prevents_loading;

// The endpoints' reason if all of them have failed; otherwise a condition's.
std::string_view failure_in(const json::object& status) {
  const json::array& endpoints = array_in(status, "endpoints");
  const auto has_failed = [](const json::value& endpoint) {
    return endpoint.is_object() && prevents_loading(text_in(endpoint.get_object(), "reason"));
  };
  // No request waits for a worker whose container fails.
  const auto is_hopeless = [&](const json::value& endpoint) {
    return has_failed(endpoint) ||
           lora::parse_cause(string_at(endpoint, "cause")) == lora::Cause::kContainerFails;
  };
  const auto* const failed = std::ranges::find_if(endpoints, has_failed);
  if (failed != endpoints.end() && std::ranges::all_of(endpoints, is_hopeless))
    return text_in(failed->get_object(), "reason");
  for (const json::value& item : array_in(status, "conditions")) {
    const json::object* condition = item.if_object();
    if (condition == nullptr) continue;
    const std::string_view type = text_in(*condition, "type");
    const std::string_view state = text_in(*condition, "status");
    const std::string_view reason = text_in(*condition, "reason");
    if (type == kinds::kStalledCondition && state == "True") return reason;
    if (type == kinds::kReadyCondition && state == "False" && prevents_loading(reason)) {
      return reason;
    }
  }
  return {};
}

// Returns "" unless the condition has that state.
std::string_view condition_reason(const json::object& status, std::string_view type,
                                  std::string_view state) {
  for (const json::value& item : array_in(status, "conditions")) {
    const json::object* condition = item.if_object();
    if (condition != nullptr && text_in(*condition, "type") == type &&
        text_in(*condition, "status") == state)
      return text_in(*condition, "reason");
  }
  return {};
}

kube::Labels labels_in(const json::object& metadata) {
  kube::Labels labels;
  for (const auto& [key, value] : object_in(metadata, "labels")) {
    if (value.is_string()) labels.emplace(key, value.get_string());
  }
  return labels;
}

// What does not fit the schema keeps its default.
template <class T>
void decode_member(const json::object& object, std::string_view name, T& member) {
  std::vector<kube::Problem> ignored;
  const json::value* value = value_in(object, name);
  if (value != nullptr && !value->is_null()) member = kube::from_json<T>(*value, ignored);
}

// Decodes only what kinds::serving_of() reads: a whole status would copy every endpoint.
kinds::DynamoModelStatus serving_fields(const json::object& status) {
  kinds::DynamoModelStatus fields;
  decode_member(status, "accepted", fields.accepted);
  decode_member(status, "canary", fields.canary);
  decode_member(status, "readyEndpoints", fields.ready_endpoints);
  decode_member(status, "outdatedEndpoints", fields.outdated_endpoints);
  return fields;
}

void take_version(const kinds::ServedVersion& served, TextPool& texts, Model& model) {
  const kinds::AcceptedVersion& accepted = *served.accepted;
  model.version.source = accepted.source_hash;
  model.version.revision = accepted.revision;
  model.version.digest = accepted.digest;
  model.is_on_demand = served.loads_on_demand;
  model.copies_max = served.copies_max;
  model.uri =
      served.loads_on_demand && served.source != nullptr ? Text(served.source->uri) : Text();
  // The terms come from the status alone, which the operator has checked against the source policy.
  const lora::SourceTerms terms = accepted.terms();
  model.terms = Text();
  if (terms != lora::SourceTerms()) {
    model.terms =
        texts.get(percent_encode(encode_json(lora::encode_source_terms(terms)), ":/,[]{}\""));
  }
}

// Finds the URI of an accepted version that the spec no longer names. The model's author can edit
// the operator's annotation, so only a URI with the accepted hash counts. Returns "" if there is
// none.
std::string uri_from_history(const json::object& metadata, std::string_view source_hash) {
  const auto history =
      decode_json(text_in(object_in(metadata, "annotations"), kinds::kHistoryAnnotation));
  if (!history || !history->is_object()) return "";
  // It is still `source` until the operator has seen the edit.
  for (const std::string_view path : {"lastGood.uri", "source.uri"}) {
    const std::string_view uri = text_at(history->get_object(), path);
    if (sha256_hex(uri) == source_hash) return std::string(uri);
  }
  return "";
}

Startup startup_of(const Model& model) {
  if (model.is_accepted && model.has_ready_endpoint) return Startup::kDone;
  if (!model.failure.empty()) return Startup::kFailed;
  return model.is_on_demand ? Startup::kDone : Startup::kLoading;
}

boost::intrusive_ptr<const Canary> canary_of(const Model& stable, const kinds::Serving& serving,
                                             TextPool& texts) {
  if (serving.canary.accepted == nullptr) return nullptr;
  const boost::intrusive_ptr<Canary> canary(new Canary);
  canary->weight = serving.canary_weight;
  canary->model = stable;
  take_version(serving.canary, texts, canary->model);
  canary->model.failure = Text();
  canary->model.has_interval = false;
  // Without a revision or a digest, workers could load different content.
  return placement::accepts_canary_copy(canary->model.version) ? canary : nullptr;
}

void read_source_state(const json::object& object, Model& model) {
  const json::object& annotations = object_in(object_in(object, "metadata"), "annotations");
  model.used_at = parse_time(text_in(annotations, kinds::kUsedAtAnnotation)).value_or(WallTime());
  model.handled_request = text_at(object, "status.lastHandledReconcileAt");
  model.declined_revision = text_at(object, "status.declinedRevision");
  const std::string_view uri = text_at(object, "spec.source.uri");
  if (model.uri.view() == uri) {
    model.followed_uri = model.uri;
  } else if (sha256_hex(uri) == model.version.source) {
    model.followed_uri = uri;
  }
  for (const json::value& item : array_in(object_in(object, "status"), "conditions")) {
    const json::object* condition = item.if_object();
    if (condition == nullptr) continue;
    const std::string_view reason = text_in(*condition, "reason");
    const bool is_of_source = model.is_accepted
                                  ? text_in(*condition, "type") == kinds::kFetchFailedCondition
                                  : model.failure == reason;
    if (!is_of_source) continue;
    model.source_failure = reason;
    model.failure_message =
        without_location(std::string(text_in(*condition, "message")), uri, model.name);
  }
}

// The model keeps its name, but has no version that could answer.
void withdraw_version(const json::object& gone, TextPool& texts, Model& model) {
  model.gone_at = parse_time(text_in(gone, "since")).value_or(WallTime::max());
  model.failure = texts.get(to_string(kinds::Reason::kSourceGone));
  model.is_accepted = model.is_on_demand = model.has_ready_endpoint = false;
  model.version = {.uid = model.version.uid};
  model.uri = Text();
  model.canary = nullptr;
}

}  // namespace

std::optional<Model> read_model(const json::object& object, TextPool& texts) {
  const json::object& metadata = object_in(object, "metadata");
  kinds::DynamoModelSpec spec;
  decode_member(object, "spec", spec);
  if (spec.model_type != kinds::ModelType::kLora ||
      value_in(metadata, "deletionTimestamp") != nullptr ||
      object_in(metadata, "annotations").contains(kinds::kParkedAnnotation)) {
    return std::nullopt;
  }
  const json::object& status = object_in(object, "status");
  const kinds::DynamoModelStatus fields = serving_fields(status);
  const kinds::Serving serving = kinds::serving_of(spec, fields);

  Model model;
  model.version.uid = text_in(metadata, "uid");
  model.is_accepted = serving.availability != kinds::Availability::kNotAccepted;
  model.is_scaled_to_zero = serving.availability == kinds::Availability::kScaledToZero;
  model.name = model.is_accepted ? fields.accepted->model_name : spec.model_name;
  model.base = texts.get(spec.base_model_name);
  model.object = text_in(metadata, "name");
  model.labels = texts.get(labels_text(labels_in(metadata)));
  model.publisher =
      texts.get(text_in(object_in(metadata, "annotations"), kinds::kPublisherAnnotation));
  model.created = parse_time(text_in(metadata, "creationTimestamp")).value_or(WallTime());
  model.rendezvous_key = placement::rendezvous_key(model.name);
  model.has_interval = spec.source && !spec.source->interval.empty();
  model.has_ready_endpoint = fields.ready_endpoints > 0;
  const std::string_view degraded = condition_reason(status, kinds::kDegradedCondition, "True");
  model.is_degraded = !degraded.empty();
  model.is_down = kinds::is_outage(degraded);
  if (model.is_accepted) take_version(serving.stable, texts, model);
  if (model.is_on_demand && model.uri.empty()) {
    // A new pin leaves the URI as it was.
    const bool has_same_uri = spec.source && sha256_hex(spec.source->uri) == model.version.source;
    model.uri = has_same_uri ? spec.source->uri : uri_from_history(metadata, model.version.source);
  }
  model.observed_generation = integer_in(status, "observedGeneration");
  // The failures are then those of an update. The operator replaces a lost copy of the accepted
  // version, so waiting does help.
  const bool serves_previous =
      model.is_accepted && serving.stable.source == nullptr && fields.outdated_endpoints > 0;
  if (!serves_previous && model.observed_generation == integer_in(metadata, "generation")) {
    model.failure = texts.get(failure_in(status));
  }
  const json::object& annotations = object_in(metadata, "annotations");
  if (!model.is_accepted && annotations.contains(kinds::kRefusedCheckpointAnnotation))
    model.failure = texts.get(to_string(kinds::Reason::kCheckpointRefused));
  if (text_in(annotations, kinds::kAwaitedAnnotation) == "true" &&
      integer_in(metadata, "generation") <= 1)
    model.startup = startup_of(model);
  if (text_in(annotations, kinds::kRestoringAnnotation) == "true")
    model.startup = Startup::kLoading;
  model.is_from_folder = text_in(object_in(metadata, "labels"), kinds::kFromFolderLabel) == "true";
  if (model.is_from_folder && spec.source) {
    model.reach =
        static_cast<std::uint32_t>(reach_of(model.name, spec.source->uri, spec.source->within));
  }
  if (model.is_from_folder || model.has_interval) read_source_state(object, model);
  model.canary = canary_of(model, serving, texts);
  // The status also keeps the version of a canary that cannot serve.
  if (model.canary && model.canary->weight == 0 &&
      !condition_reason(status, kinds::kCanaryReadyCondition, "False").empty())
    model.canary = nullptr;
  if (value_in(status, "gone") != nullptr)
    withdraw_version(object_in(status, "gone"), texts, model);
  return model;
}

}  // namespace dynamod::gateway
