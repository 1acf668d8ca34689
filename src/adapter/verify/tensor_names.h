// Groups an adapter's tensors into modules by their names, as an engine's loader does. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/verify/judge.h"
#include "protocol/engines/adapter_modules.h"

namespace dynamod::adapter {

struct LoraPair {
  const Tensor* a = nullptr;  // rank x input width
  const Tensor* b = nullptr;  // output width x rank
};

// Points into the tensors that it was made from.
struct SortedTensors {
  // The key is a path such as "model.layers.0.self_attn.q_proj".
  std::map<std::string, LoraPair> modules;
  std::vector<const Tensor*> head;  // weight and bias of a whole classification head
  std::vector<const Tensor*> biases;
  std::vector<const Tensor*> others;
};

[[nodiscard]] SortedTensors sort_tensors(const std::vector<Tensor>& tensors, Loader loader,
                                         std::span<const engines::ModuleRename> renames = {});

// "a.b.c" has the leaf "c" and the parent "a.b"; "c" has the parent "".
[[nodiscard]] std::string_view leaf_of(std::string_view path);
[[nodiscard]] std::string_view parent_of(std::string_view path);

// What reports call the module: its leaf, without PEFT's ".base_layer" or an expert's number.
[[nodiscard]] std::string_view module_name(std::string_view path);

[[nodiscard]] bool is_vocabulary(std::string_view path);
[[nodiscard]] bool is_classifier(std::string_view path);
// All experts of a layer in one pair, as target_parameters saves them. With two parameters, PEFT
// calls gate_up_proj "experts.base_layer" and down_proj "experts".
[[nodiscard]] bool is_fused_experts(std::string_view path);

// A path split at the first `marker` that is followed by a number and a dot.
struct IndexedPath {
  std::string_view before;
  std::uint64_t index = 0;
  std::string_view after;
};

// With "layers.", "model.layers.3.mlp.up_proj" is {"model.", 3, "mlp.up_proj"}.
[[nodiscard]] std::optional<IndexedPath> split_at(std::string_view path, std::string_view marker);

}  // namespace dynamod::adapter
