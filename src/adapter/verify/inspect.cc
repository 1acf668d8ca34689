// The names of the files.
#include "adapter/verify/inspect.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "adapter/cache/disk.h"
#include "adapter/verify/template_files.h"

namespace dynamod::adapter {

namespace {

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

}  // namespace

bool is_adapter_file(std::string_view name) {
  return std::ranges::find(kFiles, name) != kFiles.end();
}

std::span<const std::string_view> adapter_files() {
  return kFiles;
}

bool is_pickle_file(std::string_view name) {
  return std::ranges::find(kPickles, name) != kPickles.end();
}

Result<BaseModel> read_base_config(const std::string& path) {
  std::error_code ignored;
  const bool is_folder = std::filesystem::is_directory(path, ignored);
  const std::string file = is_folder ? path + "/config.json" : path;
  TRY(const std::string text, read_small(file, kBaseConfigSizeMax));
  const auto directory = std::filesystem::absolute(file, ignored).lexically_normal().parent_path();
  auto base = parse_base_config(text, directory.string());
  if (!base) return std::unexpected(std::move(base).error().within(file));
  base->chat_template = read_chat_template(*make_real_files(), directory.string());
  return base;
}

}  // namespace dynamod::adapter
