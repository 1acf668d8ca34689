// Models in the states of a rollout, for this layer's tests.
#pragma once

#include <string>

#include "base/text/hash.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/proposal.h"
#include "kinds/model/source_history.h"

namespace dynamod::rollout {

inline void set_condition(kinds::DynamoModel& model, std::string type, bool holds,
                          std::string reason) {
  kube::set_condition(
      model.status.conditions,
      {.type = std::move(type),
       .status = holds ? kube::ConditionStatus::kTrue : kube::ConditionStatus::kFalse,
       .reason = std::move(reason),
       .message = "message"},
      WallTime());
}

// s3://loras/v2 is ready on one worker.
inline kinds::DynamoModel ready_model() {
  kinds::DynamoModel model{
      .metadata = {.name = "support", .ns = "team", .uid = "uid-1", .generation = 2},
      .spec = {.model_name = "support",
               .base_model_name = "base",
               .model_type = kinds::ModelType::kLora,
               .source = kinds::ModelSource{.uri = "s3://loras/v2"}},
      .status = {.endpoints = {{.pod_name = "w-0", .ready = true, .digest = "sha256:2222"}},
                 .ready_endpoints = 1,
                 .total_endpoints = 1,
                 .observed_generation = 2,
                 .accepted = kinds::AcceptedVersion{.source_hash = sha256_hex("s3://loras/v2"),
                                                    .digest = "sha256:2222"}}};
  set_condition(model, "Ready", true, "EndpointsDiscovered");
  return model;
}

// The same, and s3://loras/v3 gets 10 %.
inline kinds::DynamoModel model_with_canary() {
  kinds::DynamoModel model = ready_model();
  model.spec.canary = kinds::Canary{.source = {.uri = "s3://loras/v3"}, .weight = 10};
  model.status.canary = kinds::CanaryStatus{
      .accepted = kinds::AcceptedVersion{.source_hash = sha256_hex("s3://loras/v3"),
                                         .digest = "sha256:3333"},
      .weight = 10,
      .digest = "sha256:3333"};
  set_condition(model, "CanaryReady", true, "Loaded");
  return model;
}

inline void propose(kinds::DynamoModel& model, kinds::Proposal::Kind kind) {
  model.metadata.annotations[std::string(kinds::kReconcileAnnotation)] =
      kinds::encode_proposal({.kind = kind}, "now");
}

// The operator has read the proposed files, and refused them.
inline void refuse_proposal(kinds::DynamoModel& model, kinds::Proposal::Kind kind) {
  propose(model, kind);
  model.status.last_handled_reconcile_at = model.metadata.annotation(kinds::kReconcileAnnotation);
  set_condition(model, "FetchFailed", true, "InvalidAdapter");
}

inline kinds::SourceRevision past(std::int64_t number, std::string uri, bool served) {
  return {.data = {.source = {.uri = std::move(uri)}, .served = served}, .revision = number};
}

}  // namespace dynamod::rollout
