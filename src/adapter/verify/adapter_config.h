// adapter_config.json as PEFT writes it, and the base model's config.json: what of them decides
// whether an engine can serve an adapter. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/verify/chat_template.h"
#include "base/result.h"

namespace dynamod::adapter {

inline constexpr std::string_view kAdapterConfigFile = "adapter_config.json";
// Most have a few kB. One that lists each projection of 512 experts in 48 layers has 3.6 MB.
inline constexpr std::size_t kConfigSizeMax = std::size_t{4} << 20;
// A quantized model lists modules in its config.json.
inline constexpr std::size_t kBaseConfigSizeMax = std::size_t{4} << 20;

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
  bool lists_targets = true;  // target_modules is a list
  bool has_float_rank = false;  // as in 8.0
  bool has_rank_pattern = false;
  unsigned pattern_rank_max = 0;  // the largest value of rank_pattern
  std::string init_method;  // init_lora_weights in lower case, if it is a string
  std::string peft_type = "LORA";    // "" if the file has none
  std::string task_type;             // "CAUSAL_LM"
  std::vector<std::string> options;  // see options_in_use() in lora_options.h
  bool is_from_unsloth = false;

  // Also without a peft_type.
  [[nodiscard]] bool is_lora() const;
  [[nodiscard]] bool uses(std::string_view option) const;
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
  std::string outer_type = {};  // model_type at the top of the file: "gemma3"
  std::string class_name = {};  // the first of its architectures
  std::uint64_t labels = 0;     // of a classifier
  std::map<std::string, std::uint64_t, std::less<>> sizes = {};  // all of the decoder's, by key
  std::string name = {};  // its repository or directory, if the caller knows it
  unsigned weight_bits = 16;  // of its linear layers; fewer if they are quantized
  std::optional<ChatTemplate> chat_template = {};  // It is in other files than config.json.
};

[[nodiscard]] Result<BaseModel> parse_base_config(std::string_view text,
                                                  std::string_view name = {});

}  // namespace dynamod::adapter
