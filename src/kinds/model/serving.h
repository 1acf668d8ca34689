// What a DynamoModel serves. The gateway and assess() ask here; the planner decides it. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "kinds/model/dynamo_model.h"

namespace dynamod::kinds {

enum class Availability : std::uint8_t {
  kNotAccepted,   // the operator has accepted no version
  kScaledToZero,  // no copy is wanted and none is left, so requests are refused
  kKept,          // the copies that workers hold answer
  kOnDemand,      // a request also loads a copy
};

// It points into the spec and the status from which it was read.
struct ServedVersion {
  const AcceptedVersion* accepted = nullptr;  // null if there is no such version
  const ModelSource* source = nullptr;        // null if the spec has moved on from it
  bool loads_on_demand = false;
  std::uint32_t copies_max = UINT32_MAX;  // that requests may cause
};

struct Serving {
  Availability availability = Availability::kNotAccepted;
  ServedVersion stable = {};
  ServedVersion canary = {};
  std::uint32_t canary_weight = 0;  // The weight is a percentage.
};

// Reads only `accepted`, `canary` and the endpoint counts from the status.
[[nodiscard]] Serving serving_of(const DynamoModelSpec& spec, const DynamoModelStatus& status);

// Whether the policy is Replicas, and the number of replicas is 0.
[[nodiscard]] bool wants_no_copies(const DynamoModelSpec& spec);

// Whether gateways have this version of the model loaded when a request needs it.
[[nodiscard]] bool is_served_on_demand(const DynamoModelSpec& spec,
                                       const std::optional<AcceptedVersion>& accepted);

// Two versions may have one URI and differ in their pinned digests.
[[nodiscard]] bool is_source_of(const ModelSource& source, const AcceptedVersion& accepted);

}  // namespace dynamod::kinds
