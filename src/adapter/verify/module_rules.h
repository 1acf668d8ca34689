// The rules for an adapter's LoRA pairs: their shapes, their ranks, and whether the engine applies
// them to anything. Pure.
#pragma once

#include "adapter/verify/architectures.h"
#include "adapter/verify/findings.h"
#include "adapter/verify/tensor_names.h"

namespace dynamod::adapter {

// Sets the rank, modules, slot size and effect in `report`, whose config it reads. `model` is null
// if the base model is not known.
void check_modules(const SortedTensors& tensors, const Architecture* model, AdapterReport& report,
                   Findings& findings);

}  // namespace dynamod::adapter
