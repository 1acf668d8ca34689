#include "local/demo/model_cache.h"

#include <algorithm>
#include <array>
#include <utility>

#include "adapter/sources/hub_layout.h"

namespace dynamod::local {

namespace {

// The repository also has ONNX exports and training logs, several times the size of these.
constexpr std::array kModelFiles{"config.json",           "generation_config.json",
                                 "model.safetensors",     "tokenizer.json",
                                 "tokenizer_config.json", "special_tokens_map.json"};

constexpr const char* kDownloadScript =
    "import sys, huggingface_hub.utils\n"
    "huggingface_hub.utils.disable_progress_bars()\n"
    "sys.tracebacklimit = 0\n"
    "huggingface_hub.snapshot_download(sys.argv[1], cache_dir=sys.argv[2], "
    "allow_patterns=sys.argv[3:])\n";

}  // namespace

adapter::HubAccess demo_hub(const Env& env, const Files& files) {
  auto variables = env.all();
  variables["HOME"] = env.get("HOME", "/root");
  return adapter::hub_access(Env(std::move(variables)), files);
}

bool is_model_cached(const Files& files, const std::string& cache, std::string_view model) {
  const std::string snapshot = adapter::HubLayout(cache, model).find_snapshot(files);
  return std::ranges::all_of(kModelFiles,
                             [&](const char* file) { return files.exists(snapshot + "/" + file); });
}

ModelFiles demo_model_files(std::string model, std::string cache) {
  return {std::move(model),
          std::move(cache),
          {kModelFiles.begin(), kModelFiles.end()},
          kDemoModelBytes};
}

Async<> download_model(ToolRunner& tools, std::string runtime, ModelFiles files) {
  std::vector<std::string> arguments{runtime + "/bin/python", "-c", kDownloadScript, files.model,
                                     files.cache};
  arguments.insert(arguments.end(), files.names.begin(), files.names.end());
  return tools.download(
      std::move(arguments),
      {"model " + files.model, adapter::HubLayout(files.cache, files.model).directory(),
       files.size_bytes});
}

}  // namespace dynamod::local
