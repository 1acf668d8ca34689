// Reads the JSON directly: decoding a kinds::DynamoModel would copy every endpoint of its status.
#include "gateway/catalogue/model.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/timestamp.h"
#include "base/text/url.h"
#include "gateway/tenants/model_access.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/reasons.h"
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
  if (!endpoints.empty() && std::ranges::all_of(endpoints, has_failed)) {
    return text_in(endpoints.front().get_object(), "reason");
  }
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

kube::Labels labels_in(const json::object& metadata) {
  kube::Labels labels;
  for (const auto& [key, value] : object_in(metadata, "labels")) {
    if (value.is_string()) labels.emplace(key, value.get_string());
  }
  return labels;
}

// `accepted` is a kinds::AcceptedVersion.
void read_version(std::string_view uid, const json::object& accepted, TextPool& texts,
                  Model& model) {
  model.version = {.uid = std::string(uid),
                   .source = std::string(text_in(accepted, "sourceHash")),
                   .revision = std::string(text_in(accepted, "revision")),
                   .digest = std::string(text_in(accepted, "digest"))};
  // From the status alone: the operator has checked that against the source policy.
  const lora::SourceTerms terms{.secret = std::string(text_in(accepted, "secretName")),
                                .digest = model.version.digest,
                                .allowed = texts_in(accepted, "allowedPrefixes")};
  model.terms = Text();
  if (terms != lora::SourceTerms()) {
    model.terms =
        texts.get(percent_encode(encode_json(lora::encode_source_terms(terms)), ":/,[]{}\""));
  }
  model.needs_terms = !terms.secret.empty() || !terms.digest.empty();
}

std::uint32_t copies_in(const json::object& policy, std::string_view name, std::int64_t absent) {
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(integer_in(policy, name, absent), 1, UINT32_MAX));
}

// The spec may have moved on from the accepted version. An older operator writes neither member.
const json::object* placement_with(std::string_view member, const json::object& spec,
                                   const json::object& accepted) {
  return value_in(accepted, member) != nullptr ? &accepted : &object_in(spec, "placement");
}

std::optional<kinds::PlacementPolicy> policy_in(const json::object& placement) {
  return kube::enum_from_text<kinds::PlacementPolicy>(text_in(placement, "policy"));
}

// For an accepted version that the spec has moved on from. The model's author can edit the
// operator's annotation, so only a URI with the accepted hash counts. Returns "" if there is none.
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

// `source` is a kinds::ModelSource. Two versions may have one URI and differ in their pins.
bool is_source_of(const json::object& source, const json::object& accepted) {
  const std::string_view pin = text_in(source, "digest");
  return sha256_hex(text_in(source, "uri")) == text_in(accepted, "sourceHash") &&
         (pin.empty() || pin == text_in(accepted, "digest"));
}

// After a promotion its URI is that of spec.source. If the spec has it in neither place, it was
// aborted or replaced, and takes no traffic even while the operator is down.
boost::intrusive_ptr<const Canary> read_canary(const Model& stable, const json::object& spec,
                                               const json::object& status, TextPool& texts) {
  const json::object& accepted = object_in(status, "accepted");
  if (!stable.is_accepted || text_in(accepted, "sourceHash").empty()) return nullptr;
  const json::object* source = &object_at(spec, "canary.source");
  if (!is_source_of(*source, accepted)) source = &object_in(spec, "source");
  if (!is_source_of(*source, accepted)) return nullptr;

  const boost::intrusive_ptr<Canary> canary(new Canary);
  canary->weight = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(integer_in(status, "weight"), 0, kinds::kCanaryWeightMax));
  // The status only keeps its revision for a scale-up.
  if (stable.is_scaled_to_zero && canary->weight == 0) return nullptr;
  Model& model = canary->model;
  model = stable;
  read_version(stable.version.uid, accepted, texts, model);
  // Without a revision or a digest, workers could load different content.
  if (!placement::accepts_canary_copy(model.version)) return nullptr;
  model.is_on_demand = !true_in(accepted, "loadsDenied");
  model.uri = model.is_on_demand ? text_in(*source, "uri") : std::string_view();
  model.failure = Text();
  model.is_scaled_to_zero = false;
  const json::object& policy = object_in(spec, "placement");
  if (policy_in(policy) == kinds::PlacementPolicy::kReplicas) {
    model.copies_max = copies_in(policy, "replicas", 1);
  }
  return canary;
}

}  // namespace

std::optional<Model> read_model(const json::object& object, TextPool& texts) {
  const json::object& metadata = object_in(object, "metadata");
  const json::object& spec = object_in(object, "spec");
  if (kube::enum_from_text<kinds::ModelType>(text_in(spec, "modelType")) !=
          kinds::ModelType::kLora ||
      value_in(metadata, "deletionTimestamp") != nullptr) {
    return std::nullopt;
  }
  const json::object& status = object_in(object, "status");
  const json::object& accepted = object_in(status, "accepted");
  const auto policy = policy_in(*placement_with("policy", spec, accepted));

  Model model;
  read_version(text_in(metadata, "uid"), accepted, texts, model);
  model.is_accepted = !model.version.source.empty() && !text_in(accepted, "modelName").empty();
  model.name = text_in(model.is_accepted ? accepted : spec, "modelName");
  model.base = texts.get(text_in(spec, "baseModelName"));
  model.object = text_in(metadata, "name");
  model.labels = texts.get(labels_text(labels_in(metadata)));
  model.created = parse_time(text_in(metadata, "creationTimestamp")).value_or(WallTime());
  model.rendezvous_key = placement::rendezvous_key(model.name);
  model.has_ready_endpoint = integer_in(status, "readyEndpoints") > 0;
  // After a change of policy there is no revision at first, and loads could differ in content.
  model.is_on_demand = !model.version.revision.empty() && !true_in(accepted, "loadsDenied") &&
                       policy == kinds::PlacementPolicy::kOnDemand;
  model.copies_max =
      copies_in(*placement_with("maxReplicas", spec, accepted), "maxReplicas", UINT32_MAX);
  const json::object& wanted = object_in(spec, "placement");
  model.is_scaled_to_zero = policy_in(wanted) == kinds::PlacementPolicy::kReplicas &&
                            integer_in(wanted, "replicas", 1) == 0;
  const std::string_view uri = text_at(spec, "source.uri");
  if (model.is_on_demand && model.is_accepted) {
    if (sha256_hex(uri) == model.version.source) {
      model.uri = uri;
    } else {
      model.uri = uri_from_history(metadata, model.version.source);
    }
  }
  if (integer_in(status, "observedGeneration") == integer_in(metadata, "generation")) {
    model.failure = texts.get(failure_in(status));
  }
  model.canary = read_canary(model, spec, object_in(status, "canary"), texts);
  return model;
}

}  // namespace dynamod::gateway
