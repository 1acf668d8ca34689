// The modules of a base model for which an engine reserves slots. Pure.
#pragma once

#include <optional>

#include "adapter/verify/adapter_config.h"
#include "protocol/engines/slot_memory.h"

namespace dynamod::adapter {

// Only the language model counts. A type whose modules are not known is treated like the known type
// that has the same kinds of sizes. Empty if the config lacks the decoder's main sizes.
[[nodiscard]] std::optional<engines::SlotModel> slot_model_of(const BaseModel& base);

}  // namespace dynamod::adapter
