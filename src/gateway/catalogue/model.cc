// Reads the JSON directly: decoding a kinds::DynamoModel would copy every endpoint of its status.
#include "gateway/catalogue/model.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/timestamp.h"
#include "base/text/url.h"
#include "kinds/model/dynamo_model.h"
#include "protocol/lora/endpoint_reason.h"
#include "protocol/lora/source_terms.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {

namespace {

using lora::EndpointReason;

bool is_load_failure(std::string_view word) {
  const std::optional<EndpointReason> reason = lora::parse_endpoint_reason(word);
  if (!reason) return false;
  switch (*reason) {
    case EndpointReason::kLoaded:
    case EndpointReason::kLoading:
    case EndpointReason::kReloading:
    case EndpointReason::kUnloading:
    case EndpointReason::kPodNotReady:
    case EndpointReason::kWorkerStarting:
    case EndpointReason::kUnreachable:
    case EndpointReason::kTimeout:
    case EndpointReason::kCoveredByPeer:
      return false;
    default:
      return true;
  }
}

// The endpoints' reason if all of them have failed; otherwise a condition's.
std::string_view failure_in(const json::object& status) {
  const json::array& endpoints = array_in(status, "endpoints");
  const auto has_failed = [](const json::value& endpoint) {
    return endpoint.is_object() && is_load_failure(text_in(endpoint.get_object(), "reason"));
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
    if (type == kinds::kReadyCondition && state == "False" && is_load_failure(reason)) {
      return reason;
    }
  }
  return {};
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
  const json::object& policy = object_in(spec, "placement");

  Model model;
  model.version = {.uid = std::string(text_in(metadata, "uid")),
                   .source = std::string(text_in(accepted, "sourceHash")),
                   .revision = std::string(text_in(accepted, "revision")),
                   .digest = std::string(text_in(accepted, "digest"))};
  // From the status alone: the operator has checked that against the source policy.
  const lora::SourceTerms terms{.secret = std::string(text_in(accepted, "secretName")),
                                .digest = model.version.digest,
                                .allowed = texts_in(accepted, "allowedPrefixes")};
  if (terms != lora::SourceTerms()) {
    model.terms =
        texts.get(percent_encode(encode_json(lora::encode_source_terms(terms)), ":/,[]{}\""));
  }
  model.needs_terms = !terms.secret.empty() || !terms.digest.empty();
  model.is_accepted = !model.version.source.empty() && !text_in(accepted, "modelName").empty();
  model.name = text_in(model.is_accepted ? accepted : spec, "modelName");
  model.base = texts.get(text_in(spec, "baseModelName"));
  model.object = text_in(metadata, "name");
  model.created = parse_time(text_in(metadata, "creationTimestamp")).value_or(WallTime());
  model.rendezvous_key = placement::rendezvous_key(model.name);
  model.has_ready_endpoint = integer_in(status, "readyEndpoints") > 0;
  // After a change of policy there is no revision at first, and loads could differ in content.
  model.is_on_demand = !model.version.revision.empty() && !true_in(accepted, "loadsDenied") &&
                       kube::enum_from_text<kinds::PlacementPolicy>(text_in(policy, "policy")) ==
                           kinds::PlacementPolicy::kOnDemand;
  model.copies_max = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(integer_in(policy, "maxReplicas", UINT32_MAX), 1, UINT32_MAX));
  const std::string_view uri = text_at(spec, "source.uri");
  if (model.is_on_demand && model.is_accepted && sha256_hex(uri) == model.version.source) {
    model.uri = uri;
  }
  if (integer_in(status, "observedGeneration") == integer_in(metadata, "generation")) {
    model.failure = texts.get(failure_in(status));
  }
  return model;
}

}  // namespace dynamod::gateway
