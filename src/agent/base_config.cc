#include "agent/base_config.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/hub_config.h"
#include "adapter/verify/template_files.h"
#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "protocol/lora/worker_text.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::agent {

namespace {

constexpr Duration kEngineQuestionLimit = std::chrono::seconds(5);
constexpr Duration kBaseSearchPauseMax = std::chrono::hours(1);

// A snapshot's path may exist only in the engine's container. A name without an owner is more
// likely the user's own than one on the hub.
std::optional<BasePlace> repository_place(std::string_view name) {
  const std::optional<adapter::HubRevision> model = name.starts_with('/')
                                                        ? adapter::parse_hub_path(name)
                                                        : adapter::HubRevision{std::string(name)};
  if (!model || !model->repository.contains('/') ||
      !weights::is_repository_name(model->repository) ||
      !weights::is_repository_name(model->revision))
    return std::nullopt;
  return BasePlace{BasePlace::Kind::kRepository, model->repository, model->revision};
}

// vLLM lists the base model without a parent; SGLang answers with one object.
std::string model_path_in(std::string_view body) {
  const auto answer = decode_json(body, {.size_bytes_max = body.size() + 1});
  if (!answer || !answer->is_object()) return "";
  for (const json::value& entry : array_in(answer->get_object(), "data")) {
    if (entry.is_object() && text_in(entry.get_object(), "parent").empty()) {
      return std::string(text_in(entry.get_object(), "root"));
    }
  }
  return std::string(text_in(answer->get_object(), "model_path"));
}

}  // namespace

std::vector<BasePlace> base_places(std::string_view served, std::string_view base_model) {
  std::vector<BasePlace> places;
  for (const std::string_view name : {served, base_model}) {
    const bool is_path = name.starts_with('/');
    if (is_path) places.push_back({BasePlace::Kind::kDirectory, std::string(name)});
    if (auto repository = repository_place(name)) {
      places.push_back(*std::move(repository));
      break;
    }
    if (served == base_model) break;
  }
  return places;
}

BaseConfigFinder::BaseConfigFinder(Services services, Options options)
    : services_(std::move(services)),
      options_(std::move(options)),
      engine_(services_.engine, options_.engine_url),
      tasks_(services_.executor) {}

void BaseConfigFinder::start() {
  search_started_ = services_.clock.now();
  tasks_.spawn("find the base model's config", search_early(searching_.try_lock()));
}

Async<> BaseConfigFinder::search_early(AsyncMutex::Lock lock) {
  const Result<> found = co_await search_places();
  if (found) state_ = State::kFound;
  if (!found && has_had_load_) co_return co_await search(std::move(lock));
  lock.reset();
  co_return Result<>();
}

Task<> BaseConfigFinder::refresh() {
  has_had_load_ = true;
  const SteadyTime now = services_.clock.now();
  if (!searching_.is_locked() && now >= next_search_) {
    search_started_ = now;
    tasks_.spawn("find the base model's config", search(searching_.try_lock()));
  }
  if (!searching_.is_locked() || state_ == State::kMissing) co_return;
  const Duration left = search_started_ + kBaseSearchWait - now;
  if (left <= Duration::zero()) co_return;
  (void)co_await with_timeout(services_.clock, left, "the search", wait_for_search());
}

Async<> BaseConfigFinder::wait_for_search() {
  co_await searching_.wait_for_holder();
  co_return Result<>();
}

Async<> BaseConfigFinder::search(AsyncMutex::Lock lock) {
  const Result<> found = co_await search_places();
  if (!found && state_ != State::kMissing) {
    services_.log.info(
        "The base model's config.json was not found, so adapters are not compared with it; "
        "--base-dir names it",
        {{"cause", lora::worker_text(found.error().message)}});
  }
  const bool failed_again = !found && state_ == State::kMissing;
  pause_ = failed_again ? std::min(2 * pause_, kBaseSearchPauseMax) : kBaseSearchPause;
  state_ = found ? State::kFound : State::kMissing;
  next_search_ = services_.clock.now() + pause_;
  lock.reset();
  co_return Result<>();
}

Async<> BaseConfigFinder::search_places() {
  const Result<std::string> served = co_await served_model();
  if (!served && state_ == State::kFound) co_return Result<>();
  const std::vector<BasePlace> places = base_places(served.value_or(""), options_.base_model);
  if (state_ == State::kFound) {
    if (places == places_) {
      // The engine may have downloaded the tokenizer since the last search.
      if (!found_.chat_template) co_await find_template(false);
      co_return Result<>();
    }
    options_.on_change(std::nullopt);
  }
  places_ = places;
  std::string causes;
  for (const BasePlace& place : places) {
    const Result<std::string> text = co_await read_config(place);
    auto base =
        text ? adapter::parse_base_config(*text, place.name) : std::unexpected(text.error());
    if (!base) {
      causes +=
          fmt::format("{}{}: {}", causes.empty() ? "" : "; ", place.name, base.error().message);
      continue;
    }
    services_.log.info("Adapters are compared with the base model's config.json",
                       {{"model", lora::worker_text(place.name)}});
    found_place_ = place;
    found_ = *std::move(base);
    options_.on_change(found_);
    co_await find_template(true);
    co_return Result<>();
  }
  co_return fail(Error::Kind::kNotFound,
                 places.empty()
                     ? "neither the engine nor --base-model names a directory or a repository"
                     : causes);
}

// The hub is asked only for a model that is not in its cache.
Task<> BaseConfigFinder::find_template(bool may_download) {
  const Files& files = services_.files;
  const adapter::HubAccess access = options_.hub_access();
  const adapter::HubRevision model{found_place_.name, found_place_.revision};
  const bool is_directory = found_place_.kind == BasePlace::Kind::kDirectory;
  auto read = [&files, access, model, is_directory] {
    if (is_directory) return std::pair(adapter::read_chat_template(files, model.repository), true);
    return std::pair(adapter::read_cached_template(files, access, model),
                     adapter::read_cached_config(files, access, model).has_value());
  };
  const auto local = co_await offload(services_.offload, std::move(read));
  found_.chat_template = local.first;
  if (!local.second && may_download) {
    found_.chat_template =
        co_await adapter::download_template(&services_.hub, &services_.clock, access, model);
  }
  if (found_.chat_template) options_.on_change(found_);
}

Async<std::string> BaseConfigFinder::served_model() {
  std::vector<std::string> routes;
  switch (options_.api) {
    case EngineApi::kVllm:
      routes = {engine::kModelsPath};
      break;
    case EngineApi::kSglang:
      // The second is the older name, and SGLang logs a warning for it.
      routes = {"/model_info", "/get_model_info"};
      break;
    case EngineApi::kNone:
    case EngineApi::kMock:
      co_return std::string();
  }
  for (const std::string& route : routes) {
    CO_TRY(const engine::EngineAnswer answer, co_await engine_.get(route, kEngineQuestionLimit));
    std::string path = answer.status == 200 ? model_path_in(answer.body) : "";
    if (!path.empty()) co_return path;
  }
  co_return fail(Error::Kind::kUnavailable, "the engine does not say what it serves");
}

Async<std::string> BaseConfigFinder::read_config(BasePlace place) {
  const Files& files = services_.files;
  if (place.kind == BasePlace::Kind::kDirectory) {
    auto job = [&files, path = place.name + "/config.json"] {
      return files.read(path, adapter::kBaseConfigSizeMax);
    };
    co_return co_await offload(services_.offload, std::move(job));
  }
  if (options_.api == EngineApi::kMock) {
    co_return fail(Error::Kind::kNotFound, "the mock engine serves no real model");
  }
  const adapter::HubAccess access = options_.hub_access();
  const adapter::HubRevision model{place.name, place.revision};
  auto job = [&files, access, model] { return adapter::read_cached_config(files, access, model); };
  Result<std::string> cached = co_await offload(services_.offload, std::move(job));
  if (cached || access.reach == adapter::HubAccess::Reach::kOffline) co_return cached;
  if (!access.unsupported.empty()) co_return fail(Error::Kind::kUnauthorized, access.unsupported);
  co_return co_await adapter::download_config(&services_.hub, &services_.clock, access, model);
}

}  // namespace dynamod::agent
