// Which files belong to an adapter, and reading a base model's config. inspector.h reads an
// adapter's folder.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "adapter/verify/adapter_config.h"

namespace dynamod::adapter {

inline constexpr std::string_view kWeightsFile = "adapter_model.safetensors";
inline constexpr std::string_view kPickleFile = "adapter_model.bin";  // PEFT's older form of them
inline constexpr std::string_view kMlxWeightsFile = "adapters.safetensors";
inline constexpr std::string_view kNewEmbeddingsFile = "new_embeddings.safetensors";
inline constexpr std::string_view kAddedTokensFile = "added_tokens.json";

// Whether an engine reads it. Everything else of a repository or prefix (checkpoints, optimizers,
// pictures) is left where it is.
[[nodiscard]] bool is_adapter_file(std::string_view name);
[[nodiscard]] std::span<const std::string_view> adapter_files();
// Weights as pickle: code that runs when it is read.
[[nodiscard]] bool is_pickle_file(std::string_view name);

// The base model's config.json, given itself or its folder, and its chat template. Blocking.
[[nodiscard]] Result<BaseModel> read_base_config(const std::string& path);

}  // namespace dynamod::adapter
