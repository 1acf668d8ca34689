// The one judgement of a DynamoModel's state, which every view, gauge and waiting command uses.
// Pure. Callers add only how long they wait, and their wording.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kinds/model/dynamo_model.h"
#include "kinds/model/reasons.h"

namespace dynamod::kinds {

// The operator lets a deleted model go after 5 minutes, unloaded or not.
inline constexpr Duration kDeletionOverdue = std::chrono::minutes(6);

// Worst first. kDegraded serves requests, but something is wrong. kIdle is as good as kReady: the
// workers are stopped or waking, and a request waits for them. The reason says which.
enum class Health : std::uint8_t { kFailed, kDegraded, kProgressing, kSuspended, kIdle, kReady };

// "Degraded"
[[nodiscard]] std::string_view to_string(Health health);

// It points into the status that was assessed. Its texts are the cluster's, and not escaped.
struct Assessment {
  Health health = Health::kProgressing;
  bool serves = false;      // some version answers requests, though perhaps not the wanted one
  bool is_retried = false;  // The cause is an earlier failure, and work on it is under way.
  // The most specific cause of `health`: the worst endpoint's, or else a condition's.
  std::string_view reason = {};
  std::string_view message = {};
  std::string_view pod = {};        // if the cause is an endpoint's
  std::string_view condition = {};  // the type, if the cause is a condition's
  // Ready, or EndpointsReady in a status from Dynamo's operator. Null if there is neither.
  const kube::Condition* ready = nullptr;

  [[nodiscard]] bool is_ready() const {
    return ready != nullptr && ready->status == kube::ConditionStatus::kTrue;
  }

  [[nodiscard]] Outlook outlook() const { return find_reason(reason).outlook; }
};

// `status` is the current one, which may not be stored in `model` yet. A canary's problem is the
// cause only if the stable version has none.
[[nodiscard]] Assessment assess(const DynamoModel& model, const DynamoModelStatus& status);

[[nodiscard]] inline Assessment assess(const DynamoModel& model) {
  return assess(model, model.status);
}

// Returns whether the worker lacks the model because one of its containers fails. No command waits
// for such a worker, which loads the accepted version if it recovers.
[[nodiscard]] bool has_failing_container(const ModelEndpoint& endpoint);

// If only such workers keep Ready false, returns what the assessment would be without them.
[[nodiscard]] std::optional<Assessment> without_failing_workers(const DynamoModel& model,
                                                                Assessment found);

// Whether the status describes an earlier spec. False for a model without a status.
[[nodiscard]] bool has_unseen_change(const DynamoModel& model, const DynamoModelStatus& status);

// Whether this reason of Ready or Degraded says that no worker can serve the accepted version.
[[nodiscard]] bool is_outage(std::string_view word);

// Whether this reason of a condition says that the base model's workers are idle or waking.
[[nodiscard]] bool is_idle_or_waking(std::string_view word);

// Whether this reason of an endpoint is about that worker's storage, so that others may load it.
[[nodiscard]] bool is_storage_fault(std::string_view word);

// Whether gateways are told to serve another URI or digest than that of spec.source.
[[nodiscard]] bool accepts_other_source(const DynamoModel& model, const DynamoModelStatus& status);

}  // namespace dynamod::kinds
