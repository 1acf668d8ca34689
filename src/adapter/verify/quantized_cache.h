// The type of KV cache that a quantized checkpoint asks for, which vLLM uses by default. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::adapter {

// Returns 8 or 4, or 0 if the cache is not quantized. `quantization` is the quantization_config
// of a config.json.
[[nodiscard]] std::uint64_t cache_bits_of(const json::object& quantization);

// The same for the text of hf_quant_config.json, which older ModelOpt checkpoints have instead.
[[nodiscard]] std::uint64_t cache_bits_in_file(std::string_view text);

}  // namespace dynamod::adapter
