#include "protocol/weights/selection.h"

#include <algorithm>

namespace dynamod::weights {

Layout layout_of(std::string_view name) {
  const bool is_weights =
      name.ends_with(".safetensors") || name.ends_with(".safetensors.index.json");
  if (!is_weights || name.contains('/')) return Layout::kAny;
  if (name.starts_with("consolidated")) return Layout::kMistral;
  const bool is_usual =
      name.starts_with("model.") || name.starts_with("model-0") || name.starts_with("model-*");
  return is_usual ? Layout::kTransformers : Layout::kAny;
}

// Many models have a tokenizer of their own kind, so any sign of one counts. The config does not.
bool is_tokenizer_file(std::string_view name) {
  if (name.contains(".safetensors")) return false;
  return (name.contains("tokeniz") && !name.ends_with("config.json")) || name.contains("vocab") ||
         name.contains("tekken") || name.contains("tiktoken") || name.ends_with(".model");
}

std::string unmet_need(const Needs& needs, const Selection& selection) {
  const std::vector<std::string>& names = selection.names;
  if (names.empty()) return "";
  const auto is_weights = [](const std::string& name) { return name.contains(".safetensors"); };
  if (needs.weights && std::ranges::none_of(names, is_weights))
    return "its engine serves this model, which has no weights: name a source with .safetensors "
           "files";
  if (needs.layout != Layout::kAny && std::ranges::count(names, needs.layout, layout_of) == 0) {
    const bool is_there = std::ranges::count(selection.left_out, needs.layout, layout_of) > 0;
    if (needs.layout == Layout::kMistral) {
      return is_there
                 ? "its engine needs Mistral's consolidated weights: set spec.source.include to "
                   R"(["consolidated*"], which takes them in place of the others)"
                 : "its engine needs Mistral's consolidated weights, and the source has none: "
                   "remove --load-format mistral";
    }
    if (is_there)
      return R"(its engine needs the weights of Transformers: remove "consolidated*" from spec.source.include)";
  }
  const auto is_mistrals = [](const std::string& name) {
    return name == "tekken.json" || name.starts_with("tokenizer.model.v");
  };
  // Engines have started from the older rule's files, so those get only advice.
  if (needs.tokenizer_follows_layout && selection.rule != Rule::kKnownFiles &&
      std::ranges::any_of(names, is_mistrals) &&
      std::ranges::count(names, Layout::kMistral, layout_of) == 0 &&
      std::ranges::count(selection.left_out, Layout::kMistral, layout_of) > 0) {
    return "without Mistral's consolidated weights, vLLM would choose another tokenizer: give it "
           R"(--tokenizer-mode mistral, or set spec.source.include to ["consolidated*"])";
  }
  if (needs.tokenizer && std::ranges::none_of(names, is_tokenizer_file)) {
    return "its engine needs a tokenizer, and the model has none: upload the tokenizer's files, or "
           "give the engine --tokenizer or --skip-tokenizer-init";
  }
  return "";
}

}  // namespace dynamod::weights
