// Asks the hub before anything large is downloaded.
#include "cli/serve/base_model.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/web.h"
#include "agent/base_config.h"
#include "base/document/json_fields.h"
#include "base/system/folders.h"
#include "base/text/ascii.h"
#include "base/with_timeout.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/store_transport.h"
#include "local/demo/model_cache.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::cli {

namespace {

constexpr Duration kModelHubLimit = std::chrono::seconds(30);
// A network that drops packets must not hold up a model that needs none.
constexpr Duration kCachedModelHubLimit = std::chrono::seconds(5);

bool is_hub_refusal(Error::Kind kind) {
  using enum Error::Kind;
  return kind == kUnauthorized || kind == kForbidden || kind == kNotFound;
}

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
  TRY(const std::string text,
      doors_.files->read(cached_snapshot(model) + "/config.json", adapter::kBaseConfigSizeMax));
  return adapter::parse_base_config(text, model);
}

Async<adapter::BaseModel> ModelHub::read_config(std::string model) {
  if (auto cached = cached_config(model)) co_return cached;
  const Result<std::string> text = co_await get(model + "/resolve/main/config.json");
  auto base = text ? adapter::parse_base_config(*text, model) : std::unexpected(text.error());
  if (!base) co_return std::unexpected(std::move(base).error().within("the base model " + model));
  co_return base;
}

Async<> ModelHub::download(RuntimeTools* tools, std::string model) {
  const Result<std::string> listing = co_await get("api/models/" + model + "/tree/main");
  const auto entries = decode_json(listing.value_or(""));
  if (!entries || !entries->is_array()) co_return Result<>();
  local::ModelFiles files{.model = model, .cache = access_.cache};
  const std::string snapshot = cached_snapshot(model);
  std::uint64_t missing_bytes = 0;
  bool has_weights = false;
  const bool has_consolidated = std::ranges::any_of(
      entries->get_array(),
      [](const json::value& entry) { return is_consolidated(string_at(entry, "path")); });
  for (const json::value& entry : entries->get_array()) {
    const std::string name = string_at(entry, "path");
    if (!is_engine_file(name, has_consolidated)) continue;
    const auto size = static_cast<std::uint64_t>(integer_in(entry.get_object(), "size"));
    has_weights = has_weights || name.ends_with(".safetensors");
    files.names.push_back(name);
    files.size_bytes += size;
    if (!doors_.files->exists(snapshot + "/" + name)) missing_bytes += size;
  }
  if (!has_weights || missing_bytes == 0) co_return Result<>();
  CO_CHECK(local::check_disk(disk_need(access_.cache, missing_bytes)));
  auto downloaded = co_await local::download_model(
      tools->runner(), tools->store().directory(local::kVllmRuntime), std::move(files));
  if (downloaded) co_return downloaded;
  co_return std::unexpected(std::move(downloaded).error().within("download " + model));
}

Task<bool> ModelHub::is_only_cached(std::string model) {
  const auto names = make_real_folders()->list(cached_snapshot(model));
  if (!names || std::ranges::none_of(*names, is_weights_file)) co_return false;
  const Result<std::string> listing = co_await with_timeout(
      *doors_.clock, kCachedModelHubLimit, "the hub", get("api/models/" + model + "/tree/main"));
  // A network's login page answers every request.
  co_return listing ? !decode_json(*listing) : !is_hub_refusal(listing.error().kind);
}

Async<std::string> ModelHub::get(std::string path) {
  if (access_.reach == adapter::HubAccess::Reach::kOffline) {
    co_return fail(Error::Kind::kUnavailable, "it is not cached, and " + access_.offline_variable +
                                                  " is set: unset it for one run");
  }
  CO_TRY(Url url, parse_url(access_.endpoint + "/" + path));
  const std::string origin = url.origin();
  adapter::WebRequest request{.url = std::move(url)};
  if (!access_.token.empty()) request.secret.set("Authorization", "Bearer " + access_.token);
  adapter::Web::ErrorOf error_of = [](int status, const http::Headers& headers,
                                      const std::string&) {
    return adapter::status_error(status, headers, fmt::format("HTTP {}", status));
  };
  adapter::Web web(*transport_);
  Result<std::string> text = co_await with_timeout(
      *doors_.clock, kModelHubLimit, origin, web.text(std::move(request), std::move(error_of)));
  if (text) co_return text;
  const Error::Kind kind = text.error().kind;
  co_return fail(
      kind,
      fmt::format("the hub {} does not serve it: {}. {}", origin, text.error().message,
                  is_hub_refusal(kind) ? "Check its name; a private or gated model needs HF_TOKEN"
                                       : "Check the network, or name a mirror in HF_ENDPOINT"));
}

std::string ModelHub::cached_snapshot(const std::string& model) const {
  const std::string repository = local::model_repository(access_.cache, model);
  const std::string commit = doors_.files->read(repository + "/refs/main").value_or("main");
  return fmt::format("{}/snapshots/{}", repository, trimmed(commit));
}

}  // namespace dynamod::cli
