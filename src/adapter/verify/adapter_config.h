// adapter_config.json as PEFT writes it, and the base model's config.json: what of them decides
// whether an engine can serve an adapter. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::adapter {

inline constexpr std::string_view kAdapterConfigFile = "adapter_config.json";
inline constexpr std::size_t kConfigSizeMax = std::size_t{1} << 20;  // real ones have a few kB

struct AdapterConfig {
  std::string base_model;  // as trained; often a path of the machine that trained it
  unsigned rank = 0;
  double alpha = 0;
  std::vector<std::string> target_modules;  // "q_proj" or "self_attn.q_proj"
  std::string target_pattern;               // instead of them: an expression, or "all-linear"
  std::vector<std::string> modules_to_save;
  std::string bias = "none";
  bool use_dora = false;
  bool use_rslora = false;
};

// Error kInvalid names the field, its value and what is allowed.
[[nodiscard]] Result<AdapterConfig> parse_adapter_config(std::string_view text);

// Sizes of a decoder; 0 where the file does not say.
struct BaseModel {
  std::string type;  // "qwen3"
  std::uint64_t layers = 0;
  std::uint64_t hidden = 0;
  std::uint64_t intermediate = 0;
  std::uint64_t heads = 0;
  std::uint64_t key_value_heads = 0;
  std::uint64_t head_size = 0;
  std::uint64_t vocabulary = 0;
  bool is_part = false;  // of a model that sees or hears too, which has other modules beside it
};

[[nodiscard]] Result<BaseModel> parse_base_config(std::string_view text);

}  // namespace dynamod::adapter
