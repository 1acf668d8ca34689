// Asks the hub before anything large is downloaded.
#include "cli/serve/base_model.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/hf_source.h"
#include "adapter/sources/hub_config.h"
#include "agent/base_config.h"
#include "base/system/folders.h"
#include "base/text/ascii.h"
#include "base/with_timeout.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/store_transport.h"
#include "local/demo/model_cache.h"
#include "local/up/engine_facts.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::cli {

namespace {

constexpr Duration kModelHubLimit = std::chrono::seconds(30);
// A network that drops packets must not hold up a model that needs none.
constexpr Duration kCachedModelHubLimit = std::chrono::seconds(5);

bool is_weights_file(const std::string& name) {
  return name.ends_with(".safetensors") || name.ends_with(".bin") || name.ends_with(".pt");
}

bool is_consolidated(const std::string& name) {
  return name.starts_with("consolidated") && name.ends_with(".safetensors");
}

// Mistral's repositories have the weights twice, and vLLM reads the consolidated ones.
bool is_engine_file(const std::string& name, bool has_consolidated) {
  if (has_consolidated && name.ends_with(".safetensors")) return is_consolidated(name);
  return std::ranges::any_of(
      std::array{".safetensors", ".json", ".txt", ".model", ".jinja", ".tiktoken"},
      [&name](const char* extension) { return name.ends_with(extension); });
}

}  // namespace

Result<> name_base_model(const std::string& text, serve::ServePlan& plan) {
  const std::string name = text.starts_with("hf://") ? text.substr(5) : text;
  std::error_code error;
  if (!std::filesystem::is_directory(text, error)) {
    if (text.starts_with('.') || text.starts_with('/'))
      return fail(
          Error::Kind::kInvalid,
          fmt::format("{:?} is not a directory: name that of a base model or of an adapter", text));
    plan.base_name = name;
    const std::vector<agent::BasePlace> places = agent::base_places(name, name);
    if (!places.empty() && places.front().kind == agent::BasePlace::Kind::kRepository) return {};
    return fail(
        Error::Kind::kInvalid,
        fmt::format("the base model {:?} is neither a directory nor a name on the hub, such "
                    "as Qwen/Qwen3-0.6B",
                    lora::redact_uri(text)));
  }
  plan.base_path = serve::parse_adapter_argument(text, "").path;
  plan.base_name = std::filesystem::path(plan.base_path).filename();
  if (std::filesystem::exists(plan.base_path + "/config.json", error)) return {};
  return fail(Error::Kind::kInvalid,
              fmt::format("{} has no config.json. The first argument is the base model, and the "
                          "adapters follow it: dynamod serve ORG/MODEL {}",
                          text, text));
}

ModelHub::ModelHub(ProcessDoors& doors, const Env& env)
    : doors_(doors),
      access_(adapter::hub_access(env, *doors.files)),
      transport_(make_store_transport(doors.executor, *doors.clock, env, web_options(env))) {}

Result<adapter::BaseModel> ModelHub::cached_config(const std::string& model) const {
  TRY(const std::string text, adapter::read_cached_config(*doors_.files, access_, {model}));
  TRY(adapter::BaseModel base, adapter::parse_base_config(text, model));
  base.chat_template = adapter::read_cached_template(*doors_.files, access_, {model});
  return base;
}

Async<adapter::BaseModel> ModelHub::read_config(std::string model) {
  if (auto cached = cached_config(model)) co_return cached;
  const Result<std::string> text = co_await download_config(model);
  auto base = text ? adapter::parse_base_config(*text, model) : std::unexpected(text.error());
  if (!base) co_return std::unexpected(std::move(base).error().within("the base model " + model));
  const adapter::HubRevision revision{model};
  base->chat_template =
      co_await adapter::download_template(transport_.get(), doors_.clock.get(), access_, revision);
  co_return base;
}

Async<std::vector<adapter::SourceFile>> ModelHub::list_engine_files(std::string model) {
  std::vector<adapter::SourceFile> files;
  if (access_.reach == adapter::HubAccess::Reach::kOffline) co_return files;
  CO_TRY(const lora::SourceUri uri, lora::parse_source_uri("hf://" + model));
  adapter::HfSource hub(*transport_, [this] { return access_; }, nullptr);
  CO_TRY(adapter::Snapshot listed, co_await hub.list_tree(uri, std::vector<std::string>()));
  const bool has_consolidated =
      std::ranges::any_of(listed.files, is_consolidated, &adapter::SourceFile::name);
  for (adapter::SourceFile& file : listed.files) {
    if (file.name.contains('/') || !is_engine_file(file.name, has_consolidated)) continue;
    CO_TRY(files.emplace_back(), co_await hub.detail(uri, std::move(file)));
  }
  co_return files;
}

Async<> ModelHub::download(RuntimeTools* tools, std::string environment, std::string model) {
  const auto listed =
      co_await with_timeout(*doors_.clock, kModelHubLimit, "the hub", list_engine_files(model));
  if (!listed) co_return Result<>();
  local::ModelFiles files{.model = model, .cache = access_.cache};
  const std::string snapshot = cached_snapshot(model);
  std::uint64_t missing_bytes = 0;
  bool has_weights = false;
  for (const adapter::SourceFile& file : *listed) {
    has_weights = has_weights || file.name.ends_with(".safetensors");
    files.names.push_back(file.name);
    files.size_bytes += file.size;
    if (!doors_.files->exists(snapshot + "/" + file.name)) missing_bytes += file.size;
  }
  if (!has_weights || missing_bytes == 0) co_return Result<>();
  CO_CHECK(local::check_disk(disk_need(access_.cache, missing_bytes)));
  auto downloaded = co_await local::download_model(tools->runner(), environment, std::move(files));
  if (downloaded) co_return downloaded;
  co_return std::unexpected(std::move(downloaded).error().within("download " + model));
}

Task<std::optional<std::uint64_t>> ModelHub::weight_bytes(std::string model) {
  const std::uint64_t cached_bytes = checkpoint_bytes(cached_snapshot(model));
  const Duration limit = cached_bytes == 0 ? kModelHubLimit : kCachedModelHubLimit;
  const auto listed =
      co_await with_timeout(*doors_.clock, limit, "the hub", list_engine_files(model));
  std::uint64_t bytes = 0;
  for (const adapter::SourceFile& file : listed.value_or(std::vector<adapter::SourceFile>())) {
    if (file.name.ends_with(".safetensors")) bytes += file.size;
  }
  if (bytes == 0) bytes = cached_bytes;
  co_return bytes == 0 ? std::nullopt : std::optional(bytes);
}

Task<bool> ModelHub::is_only_cached(std::string model) {
  const auto names = make_real_folders()->list(cached_snapshot(model));
  if (!names || std::ranges::none_of(*names, is_weights_file)) co_return false;
  const Result<std::string> config =
      co_await with_timeout(*doors_.clock, kCachedModelHubLimit, "the hub", download_config(model));
  // A network's login page answers every request.
  co_return config ? !trimmed(*config).starts_with('{') : !adapter::is_hub_refusal(config.error());
}

Async<std::string> ModelHub::download_config(std::string model) {
  return adapter::download_config(transport_.get(), doors_.clock.get(), access_,
                                  {std::move(model)});
}

std::string ModelHub::cached_snapshot(const std::string& model) const {
  return adapter::HubLayout(access_.cache, model).find_snapshot(*doors_.files);
}

}  // namespace dynamod::cli
