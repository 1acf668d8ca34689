// vLLM takes exact suffixes only. SGLang looks for "lora_A" and "lora_B" anywhere in a name.
#include "adapter/verify/tensor_names.h"

#include <charconv>
#include <utility>

namespace dynamod::adapter {

namespace {

// vLLM removes every occurrence, so a model that PEFT wrapped twice works.
std::string without_peft_prefix(std::string_view name) {
  constexpr std::string_view kPrefix = "base_model.model.";
  if (!name.starts_with(kPrefix)) return std::string(name);
  std::string rest;
  for (auto at = name.find(kPrefix); at != std::string_view::npos; at = name.find(kPrefix)) {
    rest += name.substr(0, at);
    name.remove_prefix(at + kPrefix.size());
  }
  return rest += name;
}

// `factor` is "A" or "B".
bool is_factor(std::string_view suffix, const std::string& factor, Loader loader) {
  switch (loader) {
    case Loader::kVllm:
      return suffix == "lora_" + factor + ".weight" || suffix == "lora_embedding_" + factor;
    case Loader::kSglang:
      return suffix.starts_with("lora_" + factor) || suffix.starts_with("lora_embedding_" + factor);
  }
  std::unreachable();
}

void sort_one_tensor(const Tensor& tensor, const std::string& name, Loader loader,
                     SortedTensors& sorted) {
  // PEFT saves the base model's own matrix beside a LoRA for it, and engines skip that.
  if (name.ends_with(".base_layer.weight") && is_vocabulary(parent_of(parent_of(name)))) return;
  const auto mark = name.rfind(".lora_");
  if (mark == std::string::npos) {
    const bool is_head =
        is_classifier(parent_of(name)) && (name.ends_with(".weight") || name.ends_with(".bias"));
    (is_head ? sorted.head : sorted.others).push_back(&tensor);
    return;
  }
  const std::string suffix = name.substr(mark + 1);
  if (suffix == "lora_B.bias") {
    sorted.biases.push_back(&tensor);
  } else if (is_factor(suffix, "A", loader)) {
    sorted.modules[name.substr(0, mark)].a = &tensor;
  } else if (is_factor(suffix, "B", loader)) {
    sorted.modules[name.substr(0, mark)].b = &tensor;
  } else {
    sorted.others.push_back(&tensor);
  }
}

}  // namespace

SortedTensors sort_tensors(const std::vector<Tensor>& tensors, Loader loader,
                           std::span<const engines::ModuleRename> renames) {
  SortedTensors sorted;
  for (const Tensor& tensor : tensors) {
    std::string name = without_peft_prefix(tensor.name);
    for (const engines::ModuleRename& rename : renames) {
      if (const auto at = name.find(rename.from); at != std::string::npos)
        name.replace(at, rename.from.size(), rename.to);
    }
    sort_one_tensor(tensor, name, loader, sorted);
  }
  return sorted;
}

std::string_view leaf_of(std::string_view path) {
  return path.substr(path.rfind('.') + 1);
}

std::string_view parent_of(std::string_view path) {
  const auto dot = path.rfind('.');
  return path.substr(0, dot == std::string_view::npos ? 0 : dot);
}

std::string_view module_name(std::string_view path) {
  const std::string_view leaf = leaf_of(path);
  const bool is_number = leaf.find_first_not_of("0123456789") == std::string_view::npos;
  return is_number || leaf == "base_layer" ? leaf_of(parent_of(path)) : leaf;
}

bool is_vocabulary(std::string_view path) {
  const std::string_view leaf = leaf_of(path);
  return leaf == "embed_tokens" || leaf == "lm_head" || leaf == "wte";
}

bool is_classifier(std::string_view path) {
  return leaf_of(path) == "score" || leaf_of(path) == "classifier";
}

bool is_fused_experts(std::string_view path) {
  return path.ends_with(".experts") || path.ends_with(".experts.base_layer");
}

std::optional<IndexedPath> split_at(std::string_view path, std::string_view marker) {
  for (auto at = path.find(marker); at != std::string_view::npos; at = path.find(marker, at + 1)) {
    const std::string_view rest = path.substr(at + marker.size());
    std::uint64_t index = 0;
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), index);
    const std::string_view after = rest.substr(static_cast<std::size_t>(end - rest.data()));
    if (error == std::errc{} && after.starts_with('.')) {
      return IndexedPath{path.substr(0, at), index, after.substr(1)};
    }
  }
  return std::nullopt;
}

}  // namespace dynamod::adapter
