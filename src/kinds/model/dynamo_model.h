// The kind DynamoModel: a model or an adapter on a base model. Its fields are declared here once;
// JSON, the CRD and the reference page come from this file.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/text.h"
#include "kinds/model/canary.h"
#include "kinds/model/following.h"
#include "kinds/model/placement.h"
#include "kinds/model/source.h"
#include "kinds/model/weights_status.h"
#include "kinds/names.h"
#include "kube/condition.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

enum class ModelType : std::uint8_t { kBase, kLora, kAdapter };

inline constexpr kube::EnumName<ModelType> kModelTypeNames[] = {
    {ModelType::kBase, "base"}, {ModelType::kLora, "lora"}, {ModelType::kAdapter, "adapter"}};

constexpr std::span<const kube::EnumName<ModelType>> enum_names(ModelType /*type*/) {
  return kModelTypeNames;
}

inline constexpr std::string_view kImmutableText =
    "is immutable and cannot be changed after creation";

struct DynamoModelSpec {
  std::string model_name = {};
  std::string base_model_name = {};
  ModelType model_type = ModelType::kBase;
  std::optional<ModelSource> source = {};
  std::optional<Placement> placement = {};
  bool suspend = false;
  std::optional<Canary> canary = {};

  static constexpr kube::SchemaRule kRules[] = {
      {"!has(self.placement) || (has(self.modelType) && self.modelType == 'lora')",
       "placement is allowed only when modelType is lora"},
      {"!has(self.canary) || (has(self.modelType) && self.modelType == 'lora')",
       "canary is allowed only when modelType is lora"}};

  [[nodiscard]] PlacementPolicy policy() const {
    return placement && model_type == ModelType::kLora ? placement->policy : PlacementPolicy::kAll;
  }

  static constexpr void fields(auto&& field) {
    field(
        "baseModelName", &DynamoModelSpec::base_model_name, kube::kRequired,
        "The base model. Must equal modelRef.name of the deployment that serves it, byte for byte.",
        {.immutable = kImmutableText});
    field("modelName", &DynamoModelSpec::model_name, kube::kRequired,
          "The name that clients ask for, such as my-org/my-adapter.");
    field("modelType", &DynamoModelSpec::model_type, kube::kOptional,
          "The type of the model. A lora is loaded on the workers of its base model. A base model "
          "provides weights to the workloads that name it, and is otherwise only tracked. The type "
          "adapter is only tracked.",
          {.default_json = "\"base\"", .immutable = kImmutableText});
    field("source", &DynamoModelSpec::source, kube::kOptional,
          "Where the files are. Required for a lora; for a base model, used once a workload "
          "names it in dynamod.dev/weights.");
    field("placement", &DynamoModelSpec::placement, kube::kOptional,
          "The workers on which a lora is loaded. By default it is loaded on every worker.");
    field("canary", &DynamoModelSpec::canary, kube::kOptional,
          "A second version of a lora that gets a share of its requests. Needs a gateway.");
    field("suspend", &DynamoModelSpec::suspend, kube::kOptional,
          "Pauses loads, updates and the interval. What is loaded keeps serving.");
  }

  friend bool operator==(const DynamoModelSpec&, const DynamoModelSpec&) = default;
};

// There are hundreds of thousands, and those of one pod say much alike.
struct ModelEndpoint {
  Text address = {};
  Text pod_name = {};
  bool ready = false;
  bool lora_fallback_covered = false;
  Text reason = {};  // a word of protocol/lora/endpoint_reason.h
  Text message = {};
  Text source = {};
  Text revision = {};
  Text digest = {};
  Text pod_uid = {};
  Text container_id = {};
  std::optional<WallTime> since = {};
  Text cause = {};

  static constexpr void fields(auto&& field) {
    field("address", &ModelEndpoint::address, kube::kRequired,
          "Where the worker answers, for example http://10.0.1.5:9090.");
    field("podName", &ModelEndpoint::pod_name, kube::kOptional, "The worker's pod.");
    field("ready", &ModelEndpoint::ready, kube::kRequired,
          "True if the pod is ready and, for a lora, its worker lists the adapter from the wanted "
          "source.");
    field("reason", &ModelEndpoint::reason, kube::kOptional,
          "Why it is or is not ready, in one word.");
    field("cause", &ModelEndpoint::cause, kube::kOptional,
          "The specific cause of the reason, such as Rule, Credentials or DiskFull.");
    field("message", &ModelEndpoint::message, kube::kOptional,
          "The details of the reason, in the worker's own words, shortened and redacted.");
    field("source", &ModelEndpoint::source, kube::kOptional,
          "The source that is loaded there, redacted.");
    field("revision", &ModelEndpoint::revision, kube::kOptional,
          "What the source was resolved to, such as a commit; reported by the agent.");
    field("digest", &ModelEndpoint::digest, kube::kOptional,
          "Digest of the adapter's content; reported by the agent.");
    field("podUID", &ModelEndpoint::pod_uid, kube::kOptional,
          "The uid of the pod that was observed.");
    field("containerID", &ModelEndpoint::container_id, kube::kOptional,
          "The container that was observed; it changes with every restart.");
    field("since", &ModelEndpoint::since, kube::kOptional,
          "The time at which ready or reason last changed.");
    field("loraFallbackCovered", &ModelEndpoint::lora_fallback_covered, kube::kOptional,
          "True for a prefill worker that cannot load adapters and whose sibling serves this one.");
  }

  friend bool operator==(const ModelEndpoint&, const ModelEndpoint&) = default;
};

struct DynamoModelStatus {
  std::vector<ModelEndpoint> endpoints = {};  // by pod name
  std::int32_t ready_endpoints = 0;
  std::int32_t total_endpoints = 0;
  std::int32_t lora_fallback_covered_endpoints = 0;
  std::int64_t observed_generation = 0;
  std::vector<kube::Condition> conditions = {};
  std::int32_t outdated_endpoints = 0;
  std::optional<AcceptedVersion> accepted = {};
  std::string selector = {};
  std::int32_t replicas = 0;
  std::string last_handled_reconcile_at = {};
  std::optional<CanaryStatus> canary = {};
  std::optional<WeightsStatus> weights = {};
  Text source_cause = {};
  bool served_by_spares = false;
  std::optional<AdapterStatus> adapter = {};
  Text last_handled_retry = {};
  Text declined_revision = {};
  std::optional<GoneSource> gone = {};

  static constexpr void fields(auto&& field) {
    field("accepted", &DynamoModelStatus::accepted, kube::kOptional,
          "The version that gateways serve.");
    field("adapter", &DynamoModelStatus::adapter, kube::kOptional,
          "What the agents found in the files of the accepted version.");
    field("canary", &DynamoModelStatus::canary, kube::kOptional,
          "The canary; it stays after a promotion until its version is the accepted one.");
    field("conditions", &DynamoModelStatus::conditions, kube::kOptional,
          "EndpointsReady, ServicesFound and Ready; CanaryReady with a canary; while they are "
          "true, also Stalled, Degraded and FetchFailed.");
    field("declinedRevision", &DynamoModelStatus::declined_revision, kube::kOptional,
          "With an interval: the source's newest revision, if it was refused or rolled back, or "
          "has the accepted content.");
    field("endpoints", &DynamoModelStatus::endpoints, kube::kOptional,
          "One entry for each worker pod of the base model, by pod name. With Replicas and "
          "OnDemand: for each copy that the operator keeps.");
    field("gone", &DynamoModelStatus::gone, kube::kOptional,
          "With an interval: set while the model is not served because its source was deleted.");
    field("lastHandledReconcileAt", &DynamoModelStatus::last_handled_reconcile_at, kube::kOptional,
          "The last value of the annotation dynamod.dev/reconcile that was acted on.");
    field("lastHandledRetry", &DynamoModelStatus::last_handled_retry, kube::kOptional,
          "The last value of the annotation dynamod.dev/retry that was acted on.");
    field("loraFallbackCoveredEndpoints", &DynamoModelStatus::lora_fallback_covered_endpoints,
          kube::kOptional, "How many endpoints are covered by a sibling.");
    field("observedGeneration", &DynamoModelStatus::observed_generation, kube::kOptional,
          "The metadata.generation this status is about.");
    field("outdatedEndpoints", &DynamoModelStatus::outdated_endpoints, kube::kOptional,
          "How many endpoints still serve the old source during an update.");
    field("readyEndpoints", &DynamoModelStatus::ready_endpoints, kube::kRequired,
          "How many endpoints are ready.");
    field("replicas", &DynamoModelStatus::replicas, kube::kOptional,
          "For the scale subresource: how many copies are kept, on each role of a prefill/decode "
          "graph.");
    field("selector", &DynamoModelStatus::selector, kube::kOptional,
          "For the scale subresource. It selects no pod, because autoscalers that select the same "
          "pods disable each other.");
    field("servedBySpares", &DynamoModelStatus::served_by_spares, kube::kOptional,
          "True if the endpoints cannot serve the model, but spare copies do. Those may be evicted.");
    field("sourceCause", &DynamoModelStatus::source_cause, kube::kOptional,
          "Why the check of the source, or else of the canary's, has failed. The values are those "
          "of an endpoint's cause.");
    field("totalEndpoints", &DynamoModelStatus::total_endpoints, kube::kRequired,
          "The total number of endpoints.");
    field("weights", &DynamoModelStatus::weights, kube::kOptional,
          "The pin of a base model that a workload names in dynamod.dev/weights, and the download "
          "progress of its workers.");
  }

  friend bool operator==(const DynamoModelStatus&, const DynamoModelStatus&) = default;
};

struct DynamoModel {
  static constexpr kube::ResourceType kType{kGroup, "v1alpha1", "dynamomodels", "DynamoModel"};

  kube::ObjectMeta metadata = {};
  DynamoModelSpec spec = {};
  DynamoModelStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &DynamoModel::metadata);
    field("spec", &DynamoModel::spec, kube::kOptional, "The desired state.");
    field("status", &DynamoModel::status, kube::kOptional, "The most recently observed state.");
  }

  friend bool operator==(const DynamoModel&, const DynamoModel&) = default;
};

}  // namespace dynamod::kinds
