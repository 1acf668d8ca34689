// Fields that are absent have PEFT's defaults.
#include "adapter/adapter_config.h"

#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "base/json.h"
#include "base/json_fields.h"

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

double number_in(const json::object& object, std::string_view name, double otherwise) {
  const json::value* value = value_in(object, name);
  if (value == nullptr || !value->is_number()) return otherwise;
  return value->to_number<double>();
}

}  // namespace

Result<AdapterConfig> parse_adapter_config(std::string_view text) {
  TRY(const json::object object, parse_object(text));
  const std::string_view type = text_in(object, "peft_type");
  if (!type.empty() && type != "LORA") {
    return invalid(fmt::format("peft_type is \"{}\": engines serve \"LORA\" only", type));
  }
  AdapterConfig config;
  const std::int64_t rank = integer_in(object, "r");
  if (rank < 1 || rank > kRankMax) {
    return invalid(
        value_in(object, "r") == nullptr
            ? std::string("r, the rank, is missing")
            : fmt::format("r, the rank, is {}: it must be from 1 to {}", rank, kRankMax));
  }
  config.rank = static_cast<unsigned>(rank);
  config.alpha = number_in(object, "lora_alpha", 8);
  if (!std::isfinite(config.alpha)) return invalid("lora_alpha is no number");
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
                 .is_part = !part.empty()};
  if (base.layers == 0 || base.hidden == 0) {
    return invalid("has no num_hidden_layers or hidden_size: it is no config.json of a model");
  }
  if (base.key_value_heads == 0) base.key_value_heads = base.heads;
  if (base.head_size == 0 && base.heads != 0) base.head_size = base.hidden / base.heads;
  return base;
}

}  // namespace dynamod::adapter
