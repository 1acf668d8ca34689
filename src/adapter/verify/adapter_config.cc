// Optional fields that are absent have PEFT's defaults.
#include "adapter/verify/adapter_config.h"

#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"

namespace dynamod::adapter {

namespace {

constexpr std::int64_t kRankMax = 65'536;  // no layer is wider; keeps sums far from overflow
constexpr std::size_t kDepthMax = 32;

std::unexpected<Error> invalid(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

Result<json::object> parse_object(std::string_view text) {
  auto value = decode_json(text, {kConfigSizeMax, kDepthMax});
  if (!value) return invalid(std::move(value).error().message);
  if (!value->is_object()) return invalid("is no JSON object");
  return std::move(value->get_object());
}

std::uint64_t size_at(const json::object& object, std::string_view name) {
  const std::int64_t value = integer_in(object, name);
  return value > 0 ? static_cast<std::uint64_t>(value) : 0;
}

// Engines have no default for these.
Result<> check_required(const json::object& object) {
  for (const char* name : {"r", "lora_alpha", "target_modules"}) {
    if (object.contains(name)) continue;
    return invalid(
        fmt::format("{} is missing: save the adapter with PEFT's save_pretrained()", name));
  }
  const json::value& alpha = object.at("lora_alpha");
  if (alpha.is_number()) return {};
  return invalid(fmt::format("lora_alpha is {}: it must be a number", encode_json(alpha)));
}

}  // namespace

Result<AdapterConfig> parse_adapter_config(std::string_view text) {
  TRY(const json::object object, parse_object(text));
  const std::string_view type = text_in(object, "peft_type");
  if (!type.empty() && type != "LORA") {
    return invalid(fmt::format("peft_type is \"{}\": engines serve \"LORA\" only", type));
  }
  CHECK_OK(check_required(object));
  AdapterConfig config;
  const std::int64_t rank = integer_in(object, "r");
  if (rank < 1 || rank > kRankMax) {
    return invalid(fmt::format("r, the rank, is {}: it must be a number from 1 to {}",
                               encode_json(object.at("r")), kRankMax));
  }
  config.rank = static_cast<unsigned>(rank);
  config.alpha = object.at("lora_alpha").to_number<double>();
  config.base_model = text_in(object, "base_model_name_or_path");
  config.target_modules = texts_in(object, "target_modules");
  config.target_pattern = text_in(object, "target_modules");
  config.modules_to_save = texts_in(object, "modules_to_save");
  if (const std::string_view bias = text_in(object, "bias"); !bias.empty()) config.bias = bias;
  config.use_dora = true_in(object, "use_dora");
  config.use_rslora = true_in(object, "use_rslora");
  return config;
}

Result<BaseModel> parse_base_config(std::string_view text) {
  TRY(const json::object whole, parse_object(text));
  // Models that see and hear keep the decoder's sizes in a part of their own.
  const json::object& part = object_in(whole, "text_config");
  const json::object& object = part.empty() ? whole : part;
  BaseModel base{.type = std::string(text_in(object, "model_type")),
                 .layers = size_at(object, "num_hidden_layers"),
                 .hidden = size_at(object, "hidden_size"),
                 .intermediate = size_at(object, "intermediate_size"),
                 .heads = size_at(object, "num_attention_heads"),
                 .key_value_heads = size_at(object, "num_key_value_heads"),
                 .head_size = size_at(object, "head_dim"),
                 .vocabulary = size_at(object, "vocab_size"),
                 .is_part = !part.empty()};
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
