// The layout of huggingface_hub's cache.
#include "local/demo/model_cache.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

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

constexpr Duration kHubLimit = std::chrono::seconds(30);

}  // namespace

adapter::HubAccess demo_hub(const Env& env, const Files& files) {
  auto variables = env.all();
  variables["HOME"] = env.get("HOME", "/root");
  return adapter::hub_access(Env(std::move(variables)), files);
}

std::string model_repository(const std::string& cache, std::string_view model) {
  const std::size_t slash = model.find('/');
  return fmt::format("{}/models--{}--{}", cache, model.substr(0, slash), model.substr(slash + 1));
}

bool is_model_cached(const Files& files, const std::string& cache, std::string_view model) {
  const std::string repository = model_repository(cache, model);
  const auto revision = files.read(repository + "/refs/main");
  return revision && std::ranges::all_of(kModelFiles, [&](const char* file) {
           return files.exists(fmt::format("{}/snapshots/{}/{}", repository, *revision, file));
         });
}

Async<> check_hub(http::Transport& transport, adapter::HubAccess hub, std::string model) {
  if (hub.reach == adapter::HubAccess::Reach::kOffline)
    co_return fail(Error::Kind::kUnavailable,
                   fmt::format("{} is set and {} is not cached: unset it for one run",
                               hub.offline_variable, model));
  auto url = parse_url(fmt::format("{}/{}/resolve/main/config.json", hub.endpoint, model));
  if (!url) co_return std::unexpected(std::move(url).error().within("HF_ENDPOINT"));
  http::Request request{.method = "HEAD", .target = url->target};
  const http::SendOptions options{.deadline = kHubLimit};
  const auto response = co_await transport.send(*url, std::move(request), options);
  // A private mirror may want a token, which huggingface_hub knows how to find.
  if (response && (response->status < 400 || response->status == 401)) co_return Result<>();
  co_return fail(
      Error::Kind::kUnavailable,
      fmt::format(
          "the hub {} does not serve {}: {}; check the network, or name a mirror in HF_ENDPOINT",
          url->origin(), model,
          response ? fmt::format("HTTP {}", response->status) : response.error().message));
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
      {"model " + files.model, model_repository(files.cache, files.model), files.size_bytes});
}

}  // namespace dynamod::local
