#include "adapter/weights/file_choice.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include <fmt/format.h>
#include <fnmatch.h>

#include "adapter/sources/server_text.h"
#include "base/text/ascii.h"
#include "base/text/size.h"
#include "protocol/weights/orders.h"

namespace dynamod::adapter {

namespace {

constexpr std::string_view kSafetensors = ".safetensors";
constexpr std::string_view kSingleWeights = "model.safetensors";
constexpr std::string_view kWeightsIndex = "model.safetensors.index.json";
constexpr std::string_view kMistralIndex = "consolidated.safetensors.index.json";
constexpr std::ptrdiff_t kModelDirectoriesMax = 3;

constexpr auto kModelPickleEndings = std::to_array<std::string_view>(
    {".bin", ".pt", ".pth", ".ckpt", ".pkl", ".pickle", ".joblib", ".dill"});

// "*" matches no "/". The numbered directories are those of sentence-transformers.
constexpr auto kCompanionPatterns = std::to_array<const char*>(
    {"*.json", "*.jinja", "*.model", "*.model.v[0-9]*", "*.tiktoken", "vocab.txt", "merges.txt",
     "*.py", "additional_chat_templates/*.jinja", "[0-9]_*/config.json",
     "[0-9]_*/model.safetensors"});
// An engine would follow the index of other weights, or take the directory for an adapter.
constexpr auto kUnwantedPatterns =
    std::to_array<const char*>({"*.index.json", "adapter_config.json", "trainer_state.json"});

constexpr auto kUsualNames = std::to_array<std::string_view>(
    {kModelConfigFile, kWeightsIndex, kSingleWeights, "generation_config.json", "tokenizer.json",
     "tokenizer.model", "tokenizer_config.json", "special_tokens_map.json", "added_tokens.json",
     "vocab.json", "vocab.txt", "merges.txt", "chat_template.jinja", "chat_template.json",
     "preprocessor_config.json", "processor_config.json", "video_preprocessor_config.json",
     "hf_quant_config.json", "quantize_config.json"});

constexpr auto kFurtherNames = std::to_array<std::string_view>(
    {kMistralConfigFile, kMistralIndex, "consolidated.safetensors", "tekken.json", "spiece.model",
     "sentencepiece.bpe.model", "tiktoken.model", "mtp.safetensors", "modules.json",
     "sentence_bert_config.json", "config_sentence_transformers.json", "1_Pooling/config.json",
     "2_Dense/config.json", "2_Dense/model.safetensors", "3_Dense/config.json",
     "3_Dense/model.safetensors"});

std::unexpected<Error> unusable(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

bool is_safe_segment(std::string_view segment) {
  const auto is_allowed = [](char c) {
    return is_alphanumeric(c) || std::string_view("._-+=,@").contains(c);
  };
  return !segment.empty() && !segment.starts_with('.') && !segment.ends_with(".parts") &&
         std::ranges::all_of(segment, is_allowed);
}

std::set<std::string> top_weights(const std::vector<SourceFile>& listed, std::string_view prefix) {
  std::set<std::string> names;
  for (const SourceFile& file : listed) {
    if (file.name.starts_with(prefix) && file.name.ends_with(kSafetensors) &&
        !file.name.contains('/') && !file.name.starts_with("adapter_model"))
      names.insert(file.name);
  }
  return names;
}

// The weights, with their index.
Result<std::set<std::string>> choose_weights(const std::vector<SourceFile>& listed,
                                             std::set<std::string> shards) {
  if (const std::optional<SourceFile> index = find_index(listed)) {
    std::vector<std::string> missing;
    std::ranges::set_difference(shards, listed | std::views::transform(&SourceFile::name),
                                std::back_inserter(missing));
    if (!missing.empty()) {
      return unusable(fmt::format("lacks {}, which {} names: upload every shard",
                                  names_text(missing), index->name));
    }
    shards.insert(index->name);
    return shards;
  }
  for (const std::string_view prefix :
       {kSingleWeights, std::string_view("consolidated"), std::string_view()}) {
    std::set<std::string> names = top_weights(listed, prefix);
    // Without its index, a missing shard would go unnoticed.
    if (std::ranges::any_of(names, [](const std::string& name) { return name.contains("-of-"); }))
      return unusable(fmt::format("has shards and no {}: upload that file too", kWeightsIndex));
    if (!names.empty()) return names;
  }
  return std::set<std::string>();
}

Result<> add_included(const std::vector<SourceFile>& listed, const std::string& pattern,
                      std::set<std::string>& chosen) {
  bool has_match = false;
  for (const SourceFile& file : listed) {
    if (::fnmatch(pattern.c_str(), file.name.c_str(), 0) != 0) continue;
    chosen.insert(file.name);
    has_match = true;
  }
  if (has_match) return {};
  return unusable(fmt::format(
      "has no file that matches \"{}\" of spec.source.include: correct the pattern; pickles and "
      "hidden files never match",
      server_text(pattern)));
}

}  // namespace

bool is_pickle_name(std::string_view name) {
  const std::string lowered = lower(name);
  return std::ranges::any_of(kModelPickleEndings,
                             [&](auto ending) { return lowered.ends_with(ending); });
}

bool is_model_file_name(std::string_view name) {
  return !name.empty() && name.size() <= weights::kFileNameBytesMax && name != kSignatureName &&
         std::ranges::count(name, '/') <= kModelDirectoriesMax && !is_pickle_name(name) &&
         std::ranges::all_of(std::views::split(name, '/'),
                             [](auto part) { return is_safe_segment(std::string_view(part)); });
}

bool is_companion_file(std::string_view name) {
  const auto is_match = [text = std::string(name)](const char* pattern) {
    return ::fnmatch(pattern, text.c_str(), FNM_PATHNAME) == 0;
  };
  return is_model_file_name(name) && std::ranges::any_of(kCompanionPatterns, is_match) &&
         std::ranges::none_of(kUnwantedPatterns, is_match);
}

std::vector<std::string> guess_files(const std::vector<std::string>& include, weights::Rule rule) {
  std::vector<std::string> names(kUsualNames.begin(), kUsualNames.end());
  if (rule != weights::Rule::kKnownFiles)
    names.insert(names.end(), kFurtherNames.begin(), kFurtherNames.end());
  std::ranges::copy_if(include, std::back_inserter(names), is_model_file_name);
  return names;
}

// Transformers' layout comes before Mistral's, because every engine reads it, and vLLM does so when
// it finds no consolidated file.
std::optional<SourceFile> find_index(const std::vector<SourceFile>& listed) {
  auto found = std::ranges::find(listed, kWeightsIndex, &SourceFile::name);
  if (found == listed.end() && !has_file(listed, kSingleWeights))
    found = std::ranges::find(listed, kMistralIndex, &SourceFile::name);
  return found == listed.end() ? std::nullopt : std::optional(*found);
}

Result<std::vector<SourceFile>> choose_files(std::vector<SourceFile> listed,
                                             const std::set<std::string>& shards,
                                             const std::vector<std::string>& include) {
  const bool has_pickles = std::ranges::any_of(listed, is_pickle_name, &SourceFile::name);
  std::erase_if(listed, [](const SourceFile& file) { return !is_model_file_name(file.name); });
  std::ranges::sort(listed, {}, &SourceFile::name);
  listed.erase(std::ranges::unique(listed, {}, &SourceFile::name).begin(), listed.end());
  if (!has_file(listed, kModelConfigFile) && !has_file(listed, kMistralConfigFile)) {
    if (has_file(listed, "adapter_config.json"))
      return unusable("has an adapter: create it as a DynamoModel with modelType lora");
    if (std::ranges::any_of(listed,
                            [](const SourceFile& one) { return one.name.ends_with(".gguf"); }))
      return unusable(
          "has GGUF files, which dynamod does not manage: name the model's safetensors");
    return unusable("has no config.json: name the directory that save_pretrained() wrote");
  }
  TRY(std::set<std::string> chosen, choose_weights(listed, shards));
  if (chosen.empty() && has_pickles) {
    return unusable(
        "has its weights only as pickles, which run code when they are read: load the model, and "
        "save it again with save_pretrained(..., safe_serialization=True)");
  }
  if (chosen.empty())
    return unusable("has no .safetensors file: upload the weights in that format");
  for (const std::string& pattern : include) CHECK_OK(add_included(listed, pattern, chosen));
  std::erase_if(listed, [&](const SourceFile& file) {
    return !chosen.contains(file.name) && !is_companion_file(file.name);
  });
  CHECK_OK(check_model_files(listed));
  return listed;
}

Result<> check_model_files(const std::vector<SourceFile>& files) {
  if (files.size() > weights::kFilesMax) {
    return unusable(
        fmt::format("has {} files of the model, and the limit is {}: save it in larger shards",
                    files.size(), weights::kFilesMax));
  }
  std::uint64_t bytes = 0;
  for (const SourceFile& file : files) {
    if (file.size > weights::kFileBytesMax) {
      return unusable(
          fmt::format("has {} in {}, and the limit for one file is {}: save it in shards",
                      size_text(file.size), file.name, size_text(weights::kFileBytesMax)));
    }
    const auto below = std::ranges::lower_bound(files, file.name + "/", {}, &SourceFile::name);
    if (below != files.end() && below->name.starts_with(file.name + "/"))
      return unusable(fmt::format("has {} as a file and as a directory: remove one", file.name));
    bytes += file.size;
  }
  if (bytes <= weights::kModelBytesMax) return {};
  return unusable(fmt::format("has a model of {}, and the limit is {}", size_text(bytes),
                              size_text(weights::kModelBytesMax)));
}

}  // namespace dynamod::adapter
