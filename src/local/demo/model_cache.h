// Base models in Hugging Face's cache, which the user's other tools share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/hub_access.h"
#include "base/system/files.h"
#include "local/runtimes/tool_runner.h"

namespace dynamod::local {

inline constexpr std::uint64_t kDemoModelBytes = 272'000'000;

// The hub's settings. Without HOME, the home directory is root's.
[[nodiscard]] adapter::HubAccess demo_hub(const Env& env, const Files& files);

// Whether the cache holds every file that an engine needs of the model's main branch.
[[nodiscard]] bool is_model_cached(const Files& files, const std::string& cache,
                                   std::string_view model);

struct ModelFiles {
  std::string model = {};
  std::string cache = {};
  std::vector<std::string> names = {};
  std::uint64_t size_bytes = 0;
};

[[nodiscard]] ModelFiles demo_model_files(std::string model, std::string cache);

// Downloads the files with the huggingface_hub of the virtual environment `runtime`.
[[nodiscard]] Async<> download_model(ToolRunner& tools, std::string runtime, ModelFiles files);

}  // namespace dynamod::local
