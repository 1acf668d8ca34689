// These tables decide digests. After a release, a change of them needs a new weights::Rule.
#include "adapter/weights/further_files.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <tuple>

#include <fmt/format.h>
#include <fnmatch.h>

#include "adapter/download/archive.h"
#include "adapter/sources/server_text.h"
#include "adapter/weights/file_choice.h"
#include "base/text/ascii.h"
#include "protocol/weights/orders.h"

namespace dynamod::adapter {
namespace {

// The patterns apply to paths in lower case, and "*" also matches "/".
constexpr auto kOtherFormats = std::to_array<const char*>(
    {"*.gguf*", "*.ggml", "*.llamafile", "*.onnx*", "*.h5", "*.keras", "*.msgpack", "*.ot", "*.pb",
     "*.pte", "*.tflite", "*.mlmodel*", "*.mlpackage/*", "*.nemo", "*.engine", "*.distcp"});
constexpr auto kOtherCopies = std::to_array<const char*>(
    {"original/*", "merged/*", "hf/*", "onnx/*", "openvino*", "coreml/*", "metal/*", "mlx/*",
     "gguf/*", "fp[0-9]*/*", "bf16/*", "int[48]/*", "[48]bit/*", "awq/*", "gptq/*",
     "pytorch_model*", "adapter_model*", "adapter_config.json", "*.bin.index.json"});
constexpr auto kTrainingState = std::to_array<const char*>({"checkpoint[-_s]*/*",
                                                            "last-checkpoint/*",
                                                            "global_step*/*",
                                                            "runs/*",
                                                            "logs/*",
                                                            "wandb/*",
                                                            "*optimizer.pt",
                                                            "*optimizer.bin",
                                                            "*optimizer.safetensors",
                                                            "checkpoint/*",
                                                            "tmp-checkpoint*/*",
                                                            "epoch[-_0-9]*/*",
                                                            "step[-_0-9]*/*",
                                                            "iter[-_0-9]*/*",
                                                            "final/*",
                                                            "final[-_]*/*",
                                                            "best/*",
                                                            "best[-_]*/*",
                                                            "*.out",
                                                            "*.err",
                                                            "*.parquet",
                                                            "*.arrow",
                                                            "*log.jsonl",
                                                            "logging.jsonl",
                                                            "metrics.*",
                                                            "eval/*",
                                                            "evals/*",
                                                            "*scheduler.pt",
                                                            "*rng_state*",
                                                            "*training_args.bin",
                                                            "*trainer_state.json",
                                                            "*.tfevents.*",
                                                            "*.log",
                                                            "*__pycache__/*"});
// No engine reads these, and people edit them. In a pin, each edit would stop new workers.
constexpr auto kDocuments = std::to_array<const char*>(
    {"*.md", "*.pdf", "*.html", "*.ipynb", "readme*", "*licen[cs]e*", "notice*", "*.png", "*.jpg",
     "*.jpeg", "*.gif", "*.svg", "*.webp", "*.mp4"});

bool matches_any(const auto& patterns, const std::string& name) {
  return std::ranges::any_of(patterns, [&](const auto& pattern) {
    return ::fnmatch(std::string(pattern).c_str(), name.c_str(), 0) == 0;
  });
}

bool is_further_file(const std::string& name) {
  const std::string lowered = lower(name);
  const bool is_other_set = weights::layout_of(name) != weights::Layout::kAny;
  return is_model_file_name(name) && !is_other_set && !is_archive_name(lowered) &&
         !matches_any(kOtherFormats, lowered) && !matches_any(kOtherCopies, lowered) &&
         !matches_any(kTrainingState, lowered) && !matches_any(kDocuments, lowered);
}

// "model-00001-of-00004.safetensors" becomes "model-*.safetensors".
std::string shard_pattern(std::string name) {
  constexpr std::string_view kDigits = "0123456789";
  const std::size_t middle = name.rfind("-of-");
  if (middle == std::string::npos || middle == 0) return name;
  const std::size_t begin = name.find_last_not_of(kDigits, middle - 1) + 1;
  return name.replace(begin, name.find_first_not_of(kDigits, middle + 4) - begin, "*");
}

}  // namespace

SourceFiles with_wanted_layout(SourceFiles listed, const std::vector<std::string>& include) {
  using enum weights::Layout;
  std::set<weights::Layout> wanted;
  for (const SourceFile& file : listed) {
    if (file.name.ends_with(".safetensors") && matches_any(include, file.name))
      wanted.insert(weights::layout_of(file.name));
  }
  if (wanted.contains(kMistral) && !wanted.contains(kTransformers))
    std::erase_if(listed, [](const SourceFile& one) {
      return weights::layout_of(one.name) == kTransformers;
    });
  return listed;
}

SourceFiles add_further_files(const SourceFiles& listed, const SourceFiles& chosen) {
  SourceFiles files;
  std::ranges::copy_if(listed, std::back_inserter(files), [&](const SourceFile& file) {
    return std::ranges::binary_search(chosen, file.name, {}, &SourceFile::name) ||
           is_further_file(file.name);
  });
  if (check_model_files(files)) return files;
  // A directory of other things, such as a dataset, must not make the model too large.
  const auto directory_of = [](const SourceFile& file) {
    return file.name.substr(0, file.name.find('/') + 1);
  };
  std::set<std::string> needed{""};
  for (const SourceFile& file : chosen) needed.insert(directory_of(file));
  for (const SourceFile& file : files) {
    if (is_weights_name(file.name)) needed.insert(directory_of(file));
  }
  std::erase_if(files,
                [&](const SourceFile& file) { return !needed.contains(directory_of(file)); });
  return files;
}

SourceFiles files_without_weights(const SourceFiles& listed) {
  const auto has = [&](auto test) { return std::ranges::any_of(listed, test, &SourceFile::name); };
  // A draft model that is half uploaded, or only a pickle, must not pass for a config.
  const bool is_part = has(weights::is_tokenizer_file) ||
                       (has_file(listed, kModelConfigFile) && !has(is_weights_name));
  if (!is_part || has([](const std::string& name) { return name.contains(".safetensors"); }))
    return {};
  return add_further_files(listed, {});
}

Result<> check_layers(const SourceFiles& listed, const SourceFiles& chosen) {
  if (!has_file(chosen, "modules.json")) return {};
  for (const SourceFile& file : listed) {
    const bool is_dense = ::fnmatch("[0-9]_Dense*/config.json", file.name.c_str(), 0) == 0;
    if (!is_dense &&
        (::fnmatch("[0-9]_*", file.name.c_str(), 0) != 0 || !is_weights_name(file.name)))
      continue;
    const std::string weights = file.name.substr(0, file.name.find('/')) + "/model.safetensors";
    if (std::ranges::binary_search(chosen, weights, {}, &SourceFile::name)) continue;
    return fail(Error::Kind::kInvalid, fmt::format("lacks {}, and the embeddings would be wrong "
                                                   "without that layer: upload it in this format",
                                                   server_text(weights)));
  }
  return {};
}

SourceFiles files_outside(const SourceFiles& all, const SourceFiles& some) {
  SourceFiles rest;
  std::ranges::set_difference(all, some, std::back_inserter(rest), {}, &SourceFile::name,
                              &SourceFile::name);
  return rest;
}

bool is_weights_name(std::string_view name) {
  const std::string lowered = lower(name);
  return !lowered.starts_with('.') && !matches_any(kTrainingState, lowered) &&
         (lowered.ends_with(".safetensors") || is_pickle_name(name) ||
          matches_any(kOtherFormats, lowered) || lowered.ends_with(kPackedMark));
}

std::vector<std::string> summarize_names(const SourceFiles& files) {
  // The names that an engine is likeliest to miss come first.
  std::set<std::tuple<bool, bool, std::string>> ranked;
  for (const SourceFile& file : files) {
    std::string name = server_text(shard_pattern(file.name));
    if (name.size() > weights::kFileNameBytesMax)
      name = server_text(name, weights::kFileNameBytesMax / 2);
    ranked.emplace(!name.ends_with(".safetensors"), name.contains('/'), name);
  }
  std::vector<std::string> names;
  for (const auto& entry : ranked) names.push_back(std::get<std::string>(entry));
  if (names.size() <= weights::kLeftOutMax) return names;
  names.resize(weights::kLeftOutMax - 1);
  names.push_back(fmt::format("{} more", ranked.size() - names.size()));
  return names;
}

}  // namespace dynamod::adapter
