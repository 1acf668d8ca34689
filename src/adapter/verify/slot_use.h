// How an adapter uses an engine's slots: what they cost, and whether they have its modules. Pure.
#pragma once

#include <optional>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/architectures.h"
#include "adapter/verify/findings.h"
#include "adapter/verify/judge.h"
#include "adapter/verify/tensor_names.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_rules.h"

namespace dynamod::adapter {

[[nodiscard]] engines::SlotRules slot_rules_of(const EngineLimits& engine);

// At the engine's rank limit, or at `rank` if that is not known. Empty if the config lacks the
// decoder's main sizes.
[[nodiscard]] std::optional<engines::SlotCost> slot_cost_of(const BaseModel& base,
                                                            const EngineLimits& engine,
                                                            unsigned rank = 0);

// Sets the report's targets and slot sizes, and reports the modules that the engine's
// --lora-target-modules leave out. Needs the report's rank. `model` is null if it is not known.
void check_slots(const SortedTensors& tensors, const Architecture* model, AdapterReport& report,
                 Findings& findings);

}  // namespace dynamod::adapter
