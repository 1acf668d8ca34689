// A name is reduced to the words that identify the weights: no owner, and no format.
#include "adapter/verify/base_name.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "adapter/sources/hub_layout.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kModelNameMax = 4096;  // no path is longer

// Relative paths that look like a repository, as in "models/base".
constexpr auto kUsualDirectories =
    std::to_array<std::string_view>({"base",    "base_model", "base_models",
                                     "cache",   "checkpoint", "checkpoints",
                                     "ckpt",    "ckpts",      "data",
                                     "hf",      "hf_models",  "llm",
                                     "llms",    "local",      "model",
                                     "models",  "out",        "output",
                                     "outputs", "pretrained", "pretrained_models",
                                     "runs",    "saves",      "tmp",
                                     "weights"});
// The first word that starts with one of these begins the description of a format.
constexpr auto kFormatWords = std::to_array<std::string_view>(
    {"2bit",    "3bit",    "4bit",         "6bit",  "8bit",        "aqlm",    "autoround",
     "awq",     "bf16",    "bitsandbytes", "bnb",   "eetq",        "exl",     "fp16",
     "fp32",    "fp4",     "fp8",          "gguf",  "gptq",        "hf",      "hqq",
     "int4",    "int8",    "marlin",       "mlx",   "mxfp",        "nf4",     "nvfp",
     "q4",      "q8",      "qat",          "quant", "safetensors", "sharded", "smoothquant",
     "torchao", "unsloth", "w4a",          "w8a"});
// A whole word of these does the same.
constexpr auto kCopyWords = std::to_array<std::string_view>(
    {"16bit",     "backup",     "bfloat16", "clone",  "compressed", "copy",
     "duplicate", "dynamic",    "f16",      "fixed",  "float16",    "float32",
     "fork",      "mirror",     "re",       "repack", "resharded",  "reup",
     "reupload",  "reuploaded", "ungated",  "vllm"});
// Unsloth's copies whose names leave out a part of the original's.
constexpr auto kShortenedNames = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"mistral7b", "mistral7bv01"},
    {"solar107b", "solar107bv10"},
    {"tinyllama", "tinyllama11bintermediatestep1431k3t"},
    {"tinyllama", "tinyllama11bv10"},
    {"zephyrsft", "mistral7bsftbeta"},
});
constexpr auto kTuningWords =
    std::to_array<std::string_view>({"base", "chat", "instruct", "it", "pt", "thinking"});

struct ModelName {
  std::string text;  // It omits the owner and the parent directories.
  bool is_repository = false;
  bool has_copy_word = false;
  std::string repository;  // It is in lower case, with its owner.
  std::string family;      // its words in lower case, joined
  std::string tuning;      // Joins its words that are in kTuningWords.
  std::size_t first_word_size = 0;
};

bool is_listed(const auto& words, std::string_view word) {
  return std::ranges::find(words, word) != words.end();
}

void split_into_words(ModelName& name) {
  bool is_format = false;
  for (std::string_view rest = name.text; !rest.empty();) {
    const std::size_t size = std::min(rest.find_first_of("-_. "), rest.size());
    const std::string word = lower(rest.substr(0, size));
    rest.remove_prefix(std::min(size + 1, rest.size()));
    const auto starts_word = [&word](std::string_view format) { return word.starts_with(format); };
    const bool names_copy =
        std::ranges::any_of(kFormatWords, starts_word) || is_listed(kCopyWords, word);
    is_format = is_format || (!name.family.empty() && names_copy);
    // Makers put "hf" into the names of their own repositories.
    name.has_copy_word = name.has_copy_word || (is_format && names_copy && word != "hf");
    if (is_listed(kTuningWords, word)) {
      name.tuning += word;
    } else if (!is_format) {
      if (name.family.empty()) name.first_word_size = word.size();
      name.family += word;
    }
  }
}

ModelName model_name_in(std::string_view text) {
  while (text.ends_with('/')) text.remove_suffix(1);
  ModelName name;
  if (const std::optional<HubRevision> cached = parse_hub_path(text)) {
    name.text = cached->repository.substr(cached->repository.find('/') + 1);
    name.is_repository = true;
    name.repository = lower(cached->repository);
  } else {
    const std::size_t slash = text.rfind('/');
    const std::string_view owner = text.substr(0, slash == std::string_view::npos ? 0 : slash);
    name.text = text.substr(slash + 1);
    name.is_repository = !owner.empty() && is_alphanumeric(owner.front()) && !owner.contains('/') &&
                         !is_listed(kUsualDirectories, lower(owner)) &&
                         !name.text.starts_with("checkpoint-");
    name.repository = lower(text);
  }
  split_into_words(name);
  return name;
}

// Mirrors add or drop the maker's name, as in "Meta-Llama-3.1-8B".
bool have_same_family(const ModelName& first, const ModelName& second) {
  const auto adds_maker = [](const ModelName& longer, const ModelName& shorter) {
    return !shorter.family.empty() &&
           longer.family.substr(longer.first_word_size) == shorter.family;
  };
  const auto is_pair = [&](const auto& names) {
    return (names.first == first.family && names.second == second.family) ||
           (names.first == second.family && names.second == first.family);
  };
  return first.family == second.family || adds_maker(first, second) || adds_maker(second, first) ||
         std::ranges::any_of(kShortenedNames, is_pair);
}

// People shorten the names of directories, so "llama-3-8b" may well hold the Instruct model.
bool states_tuning(const ModelName& name, const ModelName& other) {
  if (name.is_repository || !name.tuning.empty()) return true;
  return other.text.starts_with(name.text) && lower(name.text) != name.text;
}

}  // namespace

bool are_different_models(std::string_view first, std::string_view second) {
  if (std::max(first.size(), second.size()) > kModelNameMax) return false;
  const ModelName one = model_name_in(first);
  const ModelName other = model_name_in(second);
  const bool are_repositories = one.is_repository && other.is_repository;
  if (!have_same_family(one, other)) return are_repositories;
  if (one.tuning == other.tuning) return false;
  if (are_repositories) return true;
  // A directory is often called "base" because it holds the base model of the adapters.
  const auto is_vague = [](const ModelName& name) {
    return !name.is_repository && (name.family.empty() || name.tuning == "base");
  };
  return !is_vague(one) && !is_vague(other) && states_tuning(one, other) &&
         states_tuning(other, one);
}

bool are_variants_of_one_model(std::string_view first, std::string_view second) {
  return are_different_models(first, second) &&
         have_same_family(model_name_in(first), model_name_in(second));
}

bool may_be_different_editions(std::string_view first, std::string_view second) {
  if (first.empty() || second.empty() || std::max(first.size(), second.size()) > kModelNameMax)
    return false;
  const ModelName one = model_name_in(first);
  const ModelName other = model_name_in(second);
  if (one.is_repository == other.is_repository)
    return one.is_repository && one.repository != other.repository;
  const ModelName& on_hub = one.is_repository ? one : other;
  return on_hub.has_copy_word || on_hub.repository.starts_with("unsloth/");
}

}  // namespace dynamod::adapter
