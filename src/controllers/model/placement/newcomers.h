// Decides whether a new All model may take a host slot on every worker. It may not take the last
// one that OnDemand models can use. A model that has been admitted is never judged again, so it
// keeps its slot through updates, on new workers, and beside OnDemand models that come later. Pure.
#pragma once

#include <cstdint>

#include "controllers/model/placement/fleet.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::controllers::model {

// Returns whether this is an All model whose stored object shows no sign of an admission: no load
// was sent for it, or it was served on demand and has no kept copy.
[[nodiscard]] bool is_newcomer(const kinds::DynamoModel& model);

enum class Admission : std::uint8_t {
  kGranted,
  kRefused,
  kUndecided,  // No worker answers, so the slots are unknown, and nothing can be loaded yet.
};

// Judges one more All model, which `occupancy` does not count yet. It is refused unless some worker
// of each role still has a slot for requests afterwards.
[[nodiscard]] Admission judge_newcomer(const Occupancy& occupancy);

// Returns the reason and the message of a refusal.
[[nodiscard]] Obstacle newcomer_refusal(const kinds::DynamoModel& model);

}  // namespace dynamod::controllers::model
