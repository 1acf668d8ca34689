#include "adapter/convert/conversion_plan.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/python_json.h"
#include "adapter/verify/tensor_names.h"
#include "base/document/json_fields.h"

namespace dynamod::adapter {

namespace {

bool is_plain_config(const AdapterConfig& config, const json::object& fields) {
  const auto is_set = [&fields](const char* key) { return is_truthy(value_in(fields, key)); };
  return config.is_lora() && config.options.empty() && fields.at("r").is_int64() &&
         (config.task_type.empty() || config.task_type == "CAUSAL_LM") &&
         std::abs(config.alpha) <= std::numeric_limits<float>::max() && !is_set("use_rslora") &&
         !is_set("rank_pattern") && !is_set("alpha_pattern") && !is_set("target_parameters");
}

bool are_plain_pairs(const std::vector<Tensor>& tensors) {
  const auto is_matrix = [](const Tensor* tensor) {
    return tensor != nullptr && tensor->dtype == "F32" && tensor->shape.size() == 2 &&
           tensor->name.ends_with(".weight");
  };
  const SortedTensors sorted = sort_tensors(tensors, Loader::kVllm);
  return !tensors.empty() && sorted.modules.size() * 2 == tensors.size() &&
         std::ranges::all_of(sorted.modules, [&](const auto& module) {
           const auto& [path, pair] = module;
           return is_matrix(pair.a) && is_matrix(pair.b) && !path.contains("expert") &&
                  !is_vocabulary(path) && !is_classifier(path);
         });
}

// Every tensor keeps its place in the order, at half of its offset.
std::string narrow_header(const std::vector<Tensor>& tensors, NarrowType type) {
  json::object entries;
  for (const Tensor& tensor : tensors) {
    entries[tensor.name] = json::object{
        {"dtype", type == NarrowType::kBfloat16 ? "BF16" : "F16"},
        {"shape", json::array(tensor.shape.begin(), tensor.shape.end())},
        {"data_offsets", json::array{tensor.offset / 2, (tensor.offset + tensor.size_bytes) / 2}}};
  }
  std::string header = encode_json(entries);
  // The reader copies tensors that are not aligned.
  header.append((kSafetensorsPrefix - (header.size() % kSafetensorsPrefix)) % kSafetensorsPrefix,
                ' ');
  std::string start;
  for (std::size_t i = 0; i < kSafetensorsPrefix; ++i)
    start += static_cast<char>(std::uint64_t{header.size()} >> (8 * i));
  return start + header;
}

}  // namespace

std::string_view name_of(NarrowType type) {
  return type == NarrowType::kBfloat16 ? "bfloat16" : "float16";
}

std::optional<NarrowType> find_narrow_type(std::string_view name) {
  for (const NarrowType type : {NarrowType::kBfloat16, NarrowType::kFloat16}) {
    if (name == name_of(type)) return type;
  }
  return std::nullopt;
}

std::uint64_t ConversionPlan::size_bytes() const {
  std::uint64_t bytes = config.size() + weights_start.size();
  for (const ScaledRun& run : runs) bytes += run.values * sizeof(std::uint16_t);
  return bytes;
}

std::optional<ConversionPlan> plan_conversion(std::string_view config_text,
                                              std::vector<Tensor> tensors, NarrowType type) {
  const Result<AdapterConfig> config = parse_adapter_config(config_text);
  Result<json::object> fields = parse_python_object(config_text, kConfigSizeMax);
  if (!config || !fields || !is_plain_config(*config, *fields) || !are_plain_pairs(tensors))
    return std::nullopt;
  // Python divides doubles, and PyTorch multiplies 16-bit tensors as float32.
  const auto scale = static_cast<float>(config->alpha / config->rank);
  (*fields)["lora_alpha"] = config->rank;
  std::ranges::sort(tensors, {}, &Tensor::offset);
  ConversionPlan plan{
      .type = type, .config = encode_json(*fields), .weights_start = narrow_header(tensors, type)};
  for (const Tensor& tensor : tensors) {
    plan.runs.push_back({.values = tensor.size_bytes / sizeof(float),
                         .scale = tensor.name.ends_with(".lora_B.weight") ? scale : 1});
  }
  return plan;
}

}  // namespace dynamod::adapter
