// A DynamoModel's status in words. Pure.
#pragma once

#include <string>
#include <string_view>

#include "kinds/model/dynamo_model.h"
#include "ui/view/view.h"

namespace dynamod::view {

// Sets the row's health, reason, summary and message.
void describe_health(const kinds::DynamoModel& model, WallTime now, Model& row);

// The state of the kept copy that an endpoint describes.
[[nodiscard]] CopyState copy_state_of(const kinds::ModelEndpoint& endpoint);

struct ConditionText {
  bool is_ok = false;  // the status is the good one for this type
  std::string summary = {};
};

[[nodiscard]] ConditionText describe_condition(const kube::Condition& condition);

// A message from the cluster as one printable line of limited length, with its URIs redacted.
[[nodiscard]] std::string message_text(std::string_view message);

}  // namespace dynamod::view
