// Two small reads: the config, and the header of the weights.
#include "adapter/verify/inspect.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "adapter/cache/disk.h"

namespace dynamod::adapter {

namespace {

constexpr std::string_view kNewEmbeddingsFile = "new_embeddings.safetensors";
// Weights, config, and the tokenizer that some engines take from an adapter.
constexpr std::array<std::string_view, 10> kFiles = {kAdapterConfigFile,
                                                     kWeightsFile,
                                                     kNewEmbeddingsFile,
                                                     "tokenizer.json",
                                                     "tokenizer.model",
                                                     "tokenizer_config.json",
                                                     "special_tokens_map.json",
                                                     "added_tokens.json",
                                                     "vocab.json",
                                                     "merges.txt"};
constexpr std::array<std::string_view, 3> kPickles = {kPickleFile, "adapter_model.pt",
                                                      "adapter_model.pth"};

std::unexpected<Error> invalid(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

Result<std::vector<Tensor>> tensors_of(std::string_view bytes) {
  const std::string_view prefix = bytes.substr(0, kSafetensorsPrefix);
  TRY(const std::uint64_t header_size, safetensors_header_size(prefix, bytes.size()));
  bytes.remove_prefix(kSafetensorsPrefix);
  return parse_safetensors_header(bytes.substr(0, header_size), bytes.size() - header_size);
}

Result<std::vector<Tensor>> read_tensors(const std::string& folder, const KnownFiles& known) {
  if (known.contains(kWeightsFile)) return tensors_of(known.at(kWeightsFile));
  TRY(const DiskFile file, DiskFile::open(fmt::format("{}/{}", folder, kWeightsFile)));
  TRY(const std::uint64_t size, file.size());
  TRY(const std::string prefix, file.read(0, kSafetensorsPrefix));
  TRY(const std::uint64_t header_size, safetensors_header_size(prefix, size));
  TRY(const std::string header, file.read(kSafetensorsPrefix, header_size));
  return parse_safetensors_header(header, size - kSafetensorsPrefix - header_size);
}

Result<AdapterConfig> config_of(std::string_view text) {
  auto config = parse_adapter_config(text);
  if (!config) return std::unexpected(std::move(config).error().within(kAdapterConfigFile));
  return config;
}

Result<AdapterConfig> read_config(const std::string& folder, const KnownFiles& known) {
  if (known.contains(kAdapterConfigFile)) return config_of(known.at(kAdapterConfigFile));
  const auto text = read_small(fmt::format("{}/{}", folder, kAdapterConfigFile), kConfigSizeMax);
  if (text) return config_of(*text);
  if (text.error().kind != Error::Kind::kNotFound) return std::unexpected(text.error());
  return invalid("adapter_config.json is missing there: it is no adapter in PEFT's format");
}

}  // namespace

bool is_adapter_file(std::string_view name) {
  return std::ranges::find(kFiles, name) != kFiles.end();
}

bool is_pickle_file(std::string_view name) {
  return std::ranges::find(kPickles, name) != kPickles.end();
}

Result<AdapterReport> inspect_adapter(const std::string& folder, const Expected& expected,
                                      const KnownFiles& known) {
  TRY(AdapterConfig config, read_config(folder, known));
  auto tensors = read_tensors(folder, known);
  if (!tensors && tensors.error().kind == Error::Kind::kNotFound) {
    return invalid("adapter_model.safetensors is missing there");
  }
  if (!tensors) return std::unexpected(std::move(tensors).error().within(kWeightsFile));
  AdapterReport report = judge_adapter(std::move(config), *tensors, expected);
  if (DiskFile::open(fmt::format("{}/{}", folder, kNewEmbeddingsFile))) {
    report.problems.push_back(
        {.message = fmt::format("it adds to the vocabulary ({}), which no engine serves: train it "
                                "without new tokens",
                                kNewEmbeddingsFile)});
  }
  return report;
}

Result<BaseModel> read_base_config(const std::string& path) {
  std::error_code ignored;
  const bool is_folder = std::filesystem::is_directory(path, ignored);
  const std::string file = is_folder ? path + "/config.json" : path;
  TRY(const std::string text, read_small(file, kConfigSizeMax));
  auto base = parse_base_config(text);
  if (!base) return std::unexpected(std::move(base).error().within(file));
  return base;
}

}  // namespace dynamod::adapter
