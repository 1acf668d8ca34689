// The type in which vLLM on a GPU keeps LoRA weights, where its flags, the model and the cards
// leave no doubt. Agents convert adapters to it, so a wrong answer would change their weights.
// Pure.
#pragma once

#include <optional>
#include <span>

#include "adapter/convert/narrow_floats.h"
#include "adapter/verify/adapter_config.h"
#include "local/serve/engine_flags.h"

namespace dynamod::serve {

// `capabilities` has that of each GPU that an engine may get: 86 for 8.6, or 0 if it is not known.
// Returns nothing without a GPU, and for a type that is wider or not certain.
[[nodiscard]] std::optional<adapter::NarrowType> lora_dtype(
    const EngineFlags& flags, const std::optional<adapter::BaseModel>& base,
    std::span<const int> capabilities);

}  // namespace dynamod::serve
