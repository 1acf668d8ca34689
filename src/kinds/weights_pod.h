// What a pod says about its managed base weights, for statuses and views.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/pod.h"
#include "protocol/lora/worker_text.h"
#include "protocol/weights/orders.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::kinds {

// A word that this version does not know is no failure.
[[nodiscard]] inline bool is_weights_failure(std::string_view word) {
  const auto reason = weights::parse_reason(word);
  return reason && weights::is_failure(*reason);
}

// The operator's account of why a pod's engine has not started.
struct WeightsWait {
  std::string reason = {};
  std::string message = {};

  [[nodiscard]] bool is_failure() const { return is_weights_failure(reason); }

  // "NoSpace: qwen3: ...", as one safe line.
  [[nodiscard]] std::string text() const {
    constexpr std::size_t kTextBytesMax = 1024;
    return lora::worker_text(message.empty() ? reason : reason + ": " + message, {}, kTextBytesMax);
  }
};

// Nothing unless the pod waits for its weights. The condition of a pod that runs is out of date.
[[nodiscard]] inline std::optional<WeightsWait> weights_wait(const kube::Pod& pod) {
  const kube::PodCondition* condition = kube::find_condition(pod, weights::kPodCondition);
  if (condition == nullptr || condition->status != kube::ConditionStatus::kFalse ||
      kube::terminating(pod) || kube::ended(pod) || kube::containers_ready(pod))
    return std::nullopt;
  return WeightsWait{condition->reason, condition->message};
}

// The base DynamoModels that the pod's annotation names; none if it is absent or malformed.
[[nodiscard]] inline std::vector<weights::Reference> weights_references(const kube::Pod& pod) {
  return weights::parse_references(pod.metadata.annotation(weights::kAnnotation))
      .value_or(std::vector<weights::Reference>());
}

// Nothing if the pod does not name that model.
[[nodiscard]] inline std::optional<weights::Reference> weights_reference(const kube::Pod& pod,
                                                                         std::string_view model) {
  for (weights::Reference& reference : weights_references(pod)) {
    if (reference.name == model) return std::move(reference);
  }
  return std::nullopt;
}

}  // namespace dynamod::kinds
