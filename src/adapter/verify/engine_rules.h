// Checks the requirements that are specific to one engine's loader. They concern the config,
// tensors that are not LoRA pairs, and modules that must come together. Pure.
#pragma once

#include "adapter/verify/architectures.h"
#include "adapter/verify/findings.h"
#include "adapter/verify/tensor_names.h"

namespace dynamod::adapter {

// `model` is null if the base model is not known.
void check_engine_rules(const AdapterConfig& config, const SortedTensors& tensors,
                        const Architecture* model, Findings& findings);

}  // namespace dynamod::adapter
