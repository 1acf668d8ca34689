// Optional fields that are absent have PEFT's defaults.
#include "adapter/verify/adapter_config.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "adapter/verify/findings.h"
#include "adapter/verify/lora_options.h"
#include "adapter/verify/python_json.h"
#include "adapter/verify/quantized_cache.h"
#include "base/document/json_fields.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr unsigned kRankMax = 65'536;      // no layer is wider; keeps sums far from overflow
constexpr double kModelSizeMax = 1 << 30;  // the product of two sizes does not overflow

std::unexpected<Error> invalid(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

// Python computes with a bool as with 0 or 1.
std::optional<double> number_in(const json::object& object, std::string_view name) {
  const json::value* value = value_in(object, name);
  if (value != nullptr && value->is_bool()) return value->get_bool() ? 1 : 0;
  if (value != nullptr && value->is_number()) return value->to_number<double>();
  return std::nullopt;
}

std::uint64_t size_at(const json::object& object, std::string_view name) {
  const double value = number_in(object, name).value_or(0);
  return value >= 1 && value <= kModelSizeMax ? static_cast<std::uint64_t>(value) : 0;
}

// Engines stretch the context by the factor of the RoPE scaling, from the original length if the
// config has one. In the types llama3 and longrope, the stated length is the stretched one.
std::uint64_t stretched_context(const json::object& config) {
  const json::object& rope = object_in(
      config, object_in(config, "rope_scaling").empty() ? "rope_parameters" : "rope_scaling");
  const std::string_view type = text_in(rope, rope.contains("rope_type") ? "rope_type" : "type");
  std::uint64_t length = size_at(rope, "original_max_position_embeddings");
  if (length == 0) length = size_at(config, "max_position_embeddings");
  const double tokens = static_cast<double>(length) * number_in(rope, "factor").value_or(0);
  if (type == "llama3" || type == "longrope" || !(tokens >= 1)) return 0;
  return static_cast<std::uint64_t>(std::min(tokens, kModelSizeMax));
}

// Engines have no default for these.
Result<> check_required(const json::object& object, const AdapterConfig& config) {
  for (const char* name : {"r", "lora_alpha", "target_modules"}) {
    if (object.contains(name)) continue;
    if (!config.is_lora()) {
      return invalid(fmt::format("peft_type is \"{}\": engines serve \"LORA\" only",
                                 excerpt(config.peft_type)));
    }
    return invalid(
        fmt::format("{} is missing: save the adapter with PEFT's save_pretrained()", name));
  }
  if (number_in(object, "lora_alpha")) return {};
  return invalid(fmt::format("lora_alpha is {}: it must be a number",
                             excerpt(encode_json(object.at("lora_alpha")))));
}

// Multimodal models keep the decoder's sizes in a part of their own. Empty for other models.
const json::object& decoder_part(const json::object& whole) {
  for (const char* path : {"text_config", "llm_config", "language_config"}) {
    if (const json::object& part = object_in(whole, path); !part.empty()) return part;
  }
  return object_at(whole, "thinker_config.text_config");
}

// Each quantization method states its width in its own way.
unsigned weight_bits_of(const json::object& quantization) {
  std::uint64_t bits = std::max(size_at(quantization, "bits"), size_at(quantization, "w_bit"));
  const json::object& groups = object_in(quantization, "config_groups");
  for (const auto& group : groups)
    bits =
        std::max(bits, size_at(object_in(object_in(groups, group.key()), "weights"), "num_bits"));
  if (bits != 0) return static_cast<unsigned>(std::min<std::uint64_t>(bits, 16));
  const std::string method = lower(fmt::format("{} {}", text_in(quantization, "quant_method"),
                                               text_in(quantization, "quant_algo")));
  if (method.contains("fp4") || true_in(quantization, "load_in_4bit")) return 4;
  return quantization.empty() ? 16 : 8;
}

}  // namespace

bool AdapterConfig::is_lora() const {
  return peft_type.empty() || lower(peft_type) == "lora";
}

bool AdapterConfig::uses(std::string_view option) const {
  return std::ranges::find(options, option) != options.end();
}

Result<AdapterConfig> parse_adapter_config(std::string_view text) {
  TRY(const json::object object, parse_python_object(text, kConfigSizeMax));
  AdapterConfig config;
  config.peft_type = text_in(object, "peft_type");
  CHECK_OK(check_required(object, config));
  const double rank = number_in(object, "r").value_or(0);
  if (rank < 1 || rank > kRankMax) {
    return invalid(fmt::format("r, the rank, is {}: it must be a number from 1 to {}",
                               excerpt(encode_json(object.at("r"))), kRankMax));
  }
  config.rank = static_cast<unsigned>(rank);
  config.has_float_rank = object.at("r").is_double();
  config.alpha = *number_in(object, "lora_alpha");
  config.base_model = text_in(object, "base_model_name_or_path");
  config.is_from_unsloth = lower(config.base_model).contains("unsloth") ||
                           true_in(object_in(object, "auto_mapping"), "unsloth_fixed");
  config.task_type = text_in(object, "task_type");
  config.target_modules = texts_in(object, "target_modules");
  config.target_pattern = text_in(object, "target_modules");
  config.lists_targets = object.at("target_modules").is_array();
  config.modules_to_save = texts_in(object, "modules_to_save");
  if (const json::value* bias = object.if_contains("bias")) {
    config.bias = bias->is_string() ? std::string(bias->get_string()) : encode_json(*bias);
  }
  config.use_dora = is_truthy(value_in(object, "use_dora"));
  config.use_rslora = is_truthy(value_in(object, "use_rslora"));
  config.has_rank_pattern = is_truthy(value_in(object, "rank_pattern"));
  const json::object& ranks = object_in(object, "rank_pattern");
  for (const auto& entry : ranks) {
    const auto own = std::min<std::uint64_t>(size_at(ranks, entry.key()), kRankMax);
    config.pattern_rank_max = std::max(config.pattern_rank_max, static_cast<unsigned>(own));
  }
  config.init_method = lower(text_in(object, "init_lora_weights"));
  config.options = options_in_use(object, config);
  return config;
}

Result<BaseModel> parse_base_config(std::string_view text, std::string_view name) {
  TRY(const json::object whole, parse_python_object(text, kBaseConfigSizeMax));
  const json::object& part = decoder_part(whole);
  const json::object& object = part.empty() ? whole : part;
  BaseModel base{.type = std::string(text_in(object, "model_type")),
                 .layers = size_at(object, "num_hidden_layers"),
                 .hidden = size_at(object, "hidden_size"),
                 .intermediate = size_at(object, "intermediate_size"),
                 .heads = size_at(object, "num_attention_heads"),
                 .key_value_heads = size_at(object, "num_key_value_heads"),
                 .head_size = size_at(object, "head_dim"),
                 .vocabulary = size_at(object, "vocab_size"),
                 .is_part = !part.empty(),
                 .outer_type = std::string(text_in(whole, "model_type")),
                 .labels = object_in(whole, "id2label").size(),
                 .name = std::string(name),
                 .weight_bits = weight_bits_of(object_in(whole, "quantization_config"))};
  if (const auto classes = texts_in(whole, "architectures"); !classes.empty()) {
    base.class_name = classes.front();
  }
  for (const auto& member : object) {
    if (const std::uint64_t size = size_at(object, member.key())) base.sizes[member.key()] = size;
  }
  if (const std::uint64_t tokens = stretched_context(object)) base.sizes["rope_context"] = tokens;
  for (const char* path :
       {"quantization_config", "compression_config", "text_config.quantization_config"}) {
    if (const std::uint64_t bits = cache_bits_of(object_at(whole, path)))
      base.sizes["kv_cache_bits"] = bits;
  }
  // Qwen2.5-VL and Phi-4 keep the decoder's sizes at the top, beside their encoders.
  for (const char* key : {"vision_config", "audio_config", "audio_processor", "img_processor"}) {
    if (!object_in(whole, key).empty()) ++base.sizes["encoders"];
  }
  // The type of the part may be left out, too.
  if (base.type.empty() && base.outer_type == "gemma3") base.type = "gemma3_text";
  if (base.type.empty() && base.hidden == 0) {
    return invalid("has neither model_type nor hidden_size: it is no config.json of a model");
  }
  // A part leaves out whatever is the default of its type.
  if (base.is_part) return base;
  if (base.key_value_heads == 0) base.key_value_heads = base.heads;
  const bool has_own_default = base.type.starts_with("gemma") || base.type.starts_with("qwen3");
  if (base.head_size == 0 && base.heads != 0 && !has_own_default) {
    base.head_size = base.hidden / base.heads;
  }
  return base;
}

}  // namespace dynamod::adapter
