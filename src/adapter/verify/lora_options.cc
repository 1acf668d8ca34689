// The table, and when a value differs from plain LoRA.
#include "adapter/verify/lora_options.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "adapter/verify/python_json.h"
#include "base/document/json_fields.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kUnknownOptionsMax = 5;  // each becomes a note

constexpr auto kLoraOptions = [] {
  using enum Treatment;
  constexpr std::string_view kOneScale =
      "every module is scaled by lora_alpha / r, not as in training. Train with one r and one "
      "lora_alpha, or multiply the difference into lora_B";
  constexpr std::string_view kPlainLora =
      "the weights are applied as a plain LoRA, not as in training. Merge the adapter into the "
      "base model, or train without this option";
  return std::to_array<LoraOption>({
      {"r", kHonoured, kHonoured},
      {"lora_alpha", kHonoured, kHonoured},
      {"target_modules", kHonoured, kHonoured},
      {"exclude_modules", kHonoured, kHonoured},
      {"layers_to_transform", kHonoured, kHonoured},
      {"layers_pattern", kHonoured, kHonoured},
      {"ensure_weight_tying", kHonoured, kHonoured},
      {"target_parameters", kHonoured, kRefused},
      {"use_rslora", kHonoured, kIgnored,
       "the scale is lora_alpha / r, not lora_alpha / sqrt(r). Multiply lora_alpha by sqrt(r) and "
       "set use_rslora to false"},
      {"rank_pattern", kIgnored, kRefused, kOneScale},
      {"alpha_pattern", kIgnored, kIgnored, kOneScale},
      {"init_lora_weights", kIgnored, kIgnored,
       "the adapter meets other base weights than those that this initialisation left for "
       "training. Save it with path_initial_model_for_weight_conversion, or merge it"},
      {"alora_invocation_tokens", kIgnored, kIgnored,
       "the adapter is applied to the whole prompt, not only from the invocation on"},
      {"lora_bias", kIgnored, kIgnored,
       "the biases of lora_B are dropped. Train with lora_bias=False"},
      {"layer_replication", kIgnored, kRefused,
       "no layers are added, so weights reach the wrong layer or none. Merge the adapter"},
      {"use_qalora", kIgnored, kRefused, kPlainLora},
      {"use_bdlora", kIgnored, kRefused, kPlainLora},
      {"arrow_config", kIgnored, kIgnored, kPlainLora},
      {"use_dora", kRefused, kRefused, kPlainLora, "lora_magnitude"},
      {"kasa_config", kRefused, kRefused, kPlainLora, "lora_diag"},
      {"monteclora_config", kRefused, kRefused, {}, "lora_monteclora"},
      {"velora_config", kRefused, kRefused, {}, "lora_velora"},
      {"bias", kRefused, kIgnored, "trained biases are dropped. Train with bias=\"none\""},
      {"modules_to_save", kRefused, kIgnored,
       "the base model's own modules are used instead. Train with target_modules alone"},
      {"trainable_token_indices", kRefused, kIgnored,
       "the trained token embeddings are dropped. Merge the adapter", "trainable_tokens"},
      // These take effect through init_lora_weights, rank_pattern or use_qalora.
      {"loftq_config"},
      {"eva_config"},
      {"corda_config"},
      {"astra_config"},
      {"lora_ga_config"},
      {"qalora_group_size"},
      // Training and metadata.
      {"lora_dropout"},
      {"fan_in_fan_out"},
      {"megatron_config"},
      {"megatron_core"},
      {"runtime_config"},
      {"inference_mode"},
      {"task_type"},
      {"peft_type"},
      {"peft_version"},
      {"auto_mapping"},
      {"base_model_name_or_path"},
      {"revision"},
  });
}();

// These methods subtract the initial adapter from the base weights, or quantize them.
bool changes_base_weights(std::string_view method) {
  constexpr std::array<std::string_view, 6> kMethods = {"pissa", "olora",   "corda",
                                                        "astra", "lora_ga", "loftq"};
  return std::ranges::any_of(kMethods, [&](auto name) { return method.starts_with(name); });
}

// Whether `pattern` gives some module another scale than the rest. A rank and an alpha that grow
// together, as PEFT writes them for fused experts, do not.
bool changes_scale(const json::object& object, std::string_view pattern,
                   const AdapterConfig& config) {
  const auto scale = [&](double alpha, double rank) {
    return alpha / (config.use_rslora ? std::sqrt(rank) : rank);
  };
  const auto number = [&](std::string_view of, std::string_view module, double otherwise) {
    const json::value* value = value_in(object_in(object, of), module);
    return value != nullptr && value->is_number() ? value->to_number<double>() : otherwise;
  };
  const double usual = scale(config.alpha, config.rank);
  const double unchanged = pattern == "rank_pattern" ? config.rank : config.alpha;
  return std::ranges::any_of(object_in(object, pattern), [&](const auto& entry) {
    const double own = scale(number("alpha_pattern", entry.key(), config.alpha),
                             number("rank_pattern", entry.key(), config.rank));
    return number(pattern, entry.key(), unchanged) != unchanged &&
           std::abs(own - usual) > 1e-6 * std::abs(usual);
  });
}

bool is_in_use(std::string_view key, const json::object& object, const AdapterConfig& config) {
  if (key == "rank_pattern" || key == "alpha_pattern") return changes_scale(object, key, config);
  if (key == "init_lora_weights") return changes_base_weights(config.init_method);
  if (key == "bias") return config.bias != "none";
  if (key == "use_rslora") return config.use_rslora && config.rank > 1;
  return is_truthy(value_in(object, key));
}

}  // namespace

std::span<const LoraOption> lora_options() {
  return kLoraOptions;
}

const LoraOption* find_lora_option(std::string_view key) {
  const auto* found = std::ranges::find(kLoraOptions, key, &LoraOption::key);
  return found == kLoraOptions.end() ? nullptr : found;
}

Treatment treatment_since_vllm_032(const LoraOption& option, const AdapterConfig& config) {
  if (option.vllm != Treatment::kIgnored || option.key == "arrow_config") return option.vllm;
  if (option.key.ends_with("_pattern")) return Treatment::kHonoured;
  // It has a list of the methods that it accepts, so it also refuses harmless newer ones.
  constexpr std::array<std::string_view, 6> kAccepted = {"",           "gaussian", "eva",
                                                         "orthogonal", "mica",     "lora_ga"};
  const bool is_accepted = option.key == "init_lora_weights" &&
                           std::ranges::find(kAccepted, config.init_method) != kAccepted.end();
  return is_accepted ? Treatment::kIgnored : Treatment::kRefused;
}

std::vector<std::string> options_in_use(const json::object& object, const AdapterConfig& config) {
  std::vector<std::string> keys;
  std::size_t unknown = 0;
  for (const auto& member : object) {
    const std::string_view key = member.key();
    if (!is_in_use(key, object, config)) continue;
    const bool names_variant = key.starts_with("use_") || key.ends_with("_config");
    if (const LoraOption* option = find_lora_option(key)) {
      if (!option->consequence.empty()) keys.emplace_back(key);
    } else if (names_variant && ++unknown <= kUnknownOptionsMax) {
      keys.emplace_back(key);
    }
  }
  return keys;
}

}  // namespace dynamod::adapter
