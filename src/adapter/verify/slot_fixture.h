// The configs of published models, for tests of what their slots cost.
#pragma once

#include <string_view>

namespace dynamod::adapter {

inline constexpr std::string_view kLlama8bConfig =
    R"({"model_type": "llama", "hidden_size": 4096, "intermediate_size": 14336,
        "num_hidden_layers": 32, "num_attention_heads": 32, "num_key_value_heads": 8,
        "vocab_size": 128256, "max_position_embeddings": 131072,
        "rope_scaling": {"rope_type": "llama3", "factor": 8.0,
                         "original_max_position_embeddings": 8192}})";

// Qwen3-30B-A3B
inline constexpr std::string_view kQwenExpertsConfig =
    R"({"model_type": "qwen3_moe", "hidden_size": 2048, "intermediate_size": 6144,
        "moe_intermediate_size": 768, "num_experts": 128, "num_hidden_layers": 48,
        "num_attention_heads": 32, "num_key_value_heads": 4, "head_dim": 128,
        "vocab_size": 151936})";

}  // namespace dynamod::adapter
