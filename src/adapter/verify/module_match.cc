// vLLM compares whole paths. SGLang uses only the layer's number and the module's own name.
#include "adapter/verify/module_match.h"

#include <algorithm>
#include <array>

namespace dynamod::adapter {

namespace {

using Fate = ModuleMatch::Fate;

const Widths* find_by_leaf(std::string_view path, const Architecture& model) {
  for (const auto& [name, widths] : model.modules) {
    if (leaf_of(name) == leaf_of(path)) return &widths;
  }
  return nullptr;
}

// Whatever else a decoder does, its attention takes and returns hidden_size values.
Widths widths_in_any_decoder(std::string_view rest, const BaseModel& base) {
  if (rest == "self_attn.o_proj") return {0, base.hidden};
  if (rest == "self_attn.q_proj" || rest == "self_attn.qkv_proj") return {base.hidden, 0};
  return {};
}

ModuleMatch match_expert(std::string_view rest, const Architecture& model, Loader loader) {
  const std::uint64_t hidden = model.base.hidden;
  const std::uint64_t width = model.expert_width;
  if (is_fused_experts(rest)) {
    if (loader == Loader::kVllm && !rest.starts_with(model.expert_path)) return {Fate::kUnmatched};
    if (rest.ends_with(".base_layer")) return {.widths = {hidden, 2 * width}};
    return {.widths = {width, hidden}};
  }
  const auto expert = split_at(rest, ".experts.");
  if (expert && model.experts != 0 && expert->index >= model.experts) return {Fate::kNoSuchExpert};
  if (loader == Loader::kVllm && !rest.starts_with(model.expert_path)) return {Fate::kUnmatched};
  const std::string_view leaf = leaf_of(rest);
  if (leaf == "down_proj" || leaf == "w2") return {.widths = {width, hidden}};
  const bool widens = leaf == "gate_proj" || leaf == "up_proj" || leaf == "w1" || leaf == "w3";
  return {.widths = {hidden, widens ? width : 0}};
}

// SGLang stacks q, k and v, and gate and up, and takes them stacked or apart for any model.
bool is_stacked_by_sglang(std::string_view leaf) {
  constexpr std::array<std::string_view, 10> kLeaves = {
      "q_proj",  "k_proj",       "v_proj",    "qkv_proj",  "gate_proj",
      "up_proj", "gate_up_proj", "in_proj_q", "in_proj_k", "in_proj_v"};
  return std::ranges::find(kLeaves, leaf) != kLeaves.end();
}

// `rest` is the path within a layer of the decoder.
ModuleMatch match_in_layer(std::string_view rest, const Architecture& model, Loader loader) {
  if (model.expert_layout != ExpertLayout::kNone && rest.contains(".experts")) {
    return match_expert(rest, model, loader);
  }
  if (const auto found = model.modules.find(rest); found != model.modules.end()) {
    return {.widths = found->second};
  }
  if (!model.is_complete) return {.widths = widths_in_any_decoder(rest, model.base)};
  const Widths* similar = find_by_leaf(rest, model);
  const bool needs_path = loader == Loader::kVllm && !model.prefixes.empty();
  if (similar != nullptr) return {needs_path ? Fate::kUnmatched : Fate::kApplied, *similar};
  if (loader == Loader::kSglang && is_stacked_by_sglang(leaf_of(rest))) {
    return {.widths = {model.base.hidden, 0}};
  }
  return {Fate::kNoSuchModule};
}

Fate fate_of_prefix(std::string_view prefix, const Architecture& model, Loader loader) {
  const auto& known = model.prefixes;
  if (loader != Loader::kVllm || known.empty()) return Fate::kApplied;
  if (std::ranges::find(known, prefix) != known.end()) return Fate::kApplied;
  return prefix.empty() && !model.is_multimodal ? Fate::kPoolingOnly : Fate::kUnmatched;
}

ModuleMatch match_vocabulary(std::string_view path, const Architecture& model, Loader loader) {
  const std::uint64_t hidden = model.modules.empty() ? 0 : model.base.hidden;
  if (leaf_of(path) != "lm_head") {
    const std::string_view prefix = path.substr(0, path.size() - leaf_of(path).size());
    return {fate_of_prefix(prefix, model, loader), {0, hidden}};
  }
  const auto& known = model.head_paths;
  const bool matches =
      loader != Loader::kVllm || known.empty() || std::ranges::find(known, path) != known.end();
  return {matches ? Fate::kApplied : Fate::kUnmatched, {hidden, 0}};
}

ModuleMatch match_in_model(std::string_view path, const Architecture& model, Loader loader) {
  if (model.is_multimodal && is_tower(path)) {
    return {model.prefixes.empty() ? Fate::kApplied : Fate::kTower};
  }
  if (is_vocabulary(path)) return match_vocabulary(path, model, loader);
  if (is_classifier(path)) return {.widths = {model.modules.empty() ? 0 : model.base.hidden, 0}};
  const auto layer = split_at(path, "layers.");
  if (!layer) {
    if (!model.is_complete || model.is_multimodal) return {};
    return {find_by_leaf(path, model) == nullptr ? Fate::kNoSuchModule : Fate::kUnmatched};
  }
  // Without a table entry, only the usual names are known to be the decoder's.
  const bool is_decoder = !model.prefixes.empty() || layer->before.contains("language_model.") ||
                          layer->before == "model.";
  if (!is_decoder) return {};
  ModuleMatch match = match_in_layer(layer->after, model, loader);
  if (match.fate != Fate::kApplied) return match;
  match.fate = fate_of_prefix(layer->before, model, loader);
  if (match.fate != Fate::kUnmatched && model.base.layers != 0 &&
      layer->index >= model.base.layers) {
    match.fate = Fate::kNoSuchLayer;
  }
  return match;
}

}  // namespace

ModuleMatch match_module(std::string_view path, const Architecture* model, Loader loader) {
  if (loader == Loader::kVllm && !trainer_residue(path).empty()) return {Fate::kUnmatched};
  ModuleMatch match = model == nullptr ? ModuleMatch() : match_in_model(path, *model, loader);
  const bool has_place =
      split_at(path, "layers.") || is_vocabulary(path) || match.fate == Fate::kTower;
  if (loader == Loader::kSglang && !has_place) match.fate = Fate::kUnmatched;
  return match;
}

std::string_view missing_stack_head(std::string_view path, const SortedTensors& tensors,
                                    const Architecture* model) {
  const std::string_view leaf = leaf_of(path);
  const bool is_gated = model != nullptr && model->modules.contains("mlp.gate_proj");
  std::string_view head;
  if (leaf == "k_proj" || leaf == "v_proj") head = "q_proj";
  if (leaf == "up_proj" && is_gated) head = "gate_proj";
  if (head.empty()) return head;
  return tensors.modules.contains(std::string(parent_of(path)) + "." + std::string(head)) ? ""
                                                                                          : head;
}

bool is_tower(std::string_view path) {
  constexpr std::array<std::string_view, 10> kMarks = {"vision",    "visual",  "audio", "projector",
                                                       "connector", "mlp1.",   "vpm.",  "resampler",
                                                       "merger",    "encoder."};
  return std::ranges::any_of(kMarks, [path](auto mark) { return path.contains(mark); });
}

bool is_module_of_some_model(std::string_view name) {
  constexpr auto kNames = std::to_array<std::string_view>({"c_attn",
                                                           "c_fc",
                                                           "c_proj",
                                                           "dense",
                                                           "dense_4h_to_h",
                                                           "dense_h_to_4h",
                                                           "down_proj",
                                                           "fc1",
                                                           "fc2",
                                                           "gate",
                                                           "gate_proj",
                                                           "gate_up_proj",
                                                           "in_proj",
                                                           "in_proj_qkv",
                                                           "k_proj",
                                                           "key",
                                                           "kv_a_proj_with_mqa",
                                                           "kv_b_proj",
                                                           "o_proj",
                                                           "out_proj",
                                                           "q_a_proj",
                                                           "q_b_proj",
                                                           "q_proj",
                                                           "qkv_proj",
                                                           "query",
                                                           "query_key_value",
                                                           "up_proj",
                                                           "v_proj",
                                                           "value"});
  return std::ranges::find(kNames, name) != kNames.end();
}

std::string_view trainer_residue(std::string_view path) {
  for (const std::string_view part :
       {"_orig_mod.", "_fsdp_wrapped_module.", "_checkpoint_wrapped_module.", "_forward_module."}) {
    if (path.contains(part)) return part;
  }
  for (const std::string_view part : {"module.", "base_model.", "pretrained_model."}) {
    if (path.starts_with(part)) return part;
  }
  return {};
}

}  // namespace dynamod::adapter
