// What a reconcile may do with a model. Pure.
#pragma once

#include <cstdint>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

// The first mode that applies is used, and only kActive loads.
enum class Mode : std::uint8_t {
  kDeleting,
  kIdle,      // The spec is invalid, or the workers are unknown.
  kTracked,   // It is no lora, so nothing is loaded.
  kConflict,  // Another model owns its name.
  kParked,    // It is parked, or its source is gone. Its copies go, and its versions stay.
  kHalted,    // It is suspended, or the policy denies its source.
  kActive,
};

[[nodiscard]] Mode mode_of(const ModelWorld& world);

// Returns whether no load may start, because the model is suspended, parked or denied.
[[nodiscard]] bool is_halted(const ModelWorld& world);

}  // namespace dynamod::controllers::model
