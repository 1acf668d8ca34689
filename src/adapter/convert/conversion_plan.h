// Decides whether and how an adapter is rewritten into files that vLLM neither casts nor scales,
// which it would do inside its loop. Pure.
//
// vLLM ends up with the same bits from both; tests/engine_rules/convert checks that. An adapter
// that has 16 bits already is left alone: its scale costs vLLM too little to pay for a second copy.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/convert/narrow_floats.h"
#include "adapter/verify/safetensors.h"

namespace dynamod::adapter {

// With this variable, `dynamod serve` tells its agents the type of the engine's LoRA weights.
inline constexpr const char* kLoraDtypeVariable = "DYNAMOD_LORA_DTYPE";

// The names are PyTorch's: "bfloat16" and "float16".
[[nodiscard]] std::string_view name_of(NarrowType type);
[[nodiscard]] std::optional<NarrowType> find_narrow_type(std::string_view name);

struct ScaledRun {
  std::uint64_t values = 0;
  float scale = 1;

  friend bool operator==(const ScaledRun&, const ScaledRun&) = default;
};

struct ConversionPlan {
  NarrowType type = NarrowType::kBfloat16;
  std::string config = {};           // The new adapter_config.json has a scale of 1.
  std::string weights_start = {};    // This is the new safetensors header, after its length.
  std::vector<ScaledRun> runs = {};  // They cover the tensors' data in the order of the file.

  // Returns the size of both new files.
  [[nodiscard]] std::uint64_t size_bytes() const;
};

// `tensors` are those of a valid header. Returns nothing unless the adapter is a plain LoRA of
// linear layers, in float32 and with one scale.
[[nodiscard]] std::optional<ConversionPlan> plan_conversion(std::string_view config_text,
                                                            std::vector<Tensor> tensors,
                                                            NarrowType type);

}  // namespace dynamod::adapter
