#include "agent/converting_engine.h"

#include <chrono>
#include <optional>
#include <utility>

#include "adapter/cache/converted_copies.h"

namespace dynamod::agent {

ConvertingEngine::ConvertingEngine(std::unique_ptr<engine::Engine> engine, adapter::NarrowType type,
                                   adapter::CacheOptions cache, Offload& offload, Log log)
    : EngineWrapper(*engine),
      engine_(std::move(engine)),
      type_(type),
      cache_(std::move(cache)),
      offload_(offload),
      log_(std::move(log)) {}

Async<> ConvertingEngine::load(std::string name, std::string folder) {
  const std::string digest = cache_.digest_of(folder);
  if (digest.empty()) co_return co_await engine_->load(name, folder);
  auto convert = [this, digest] { return adapter::ensure_converted(cache_, digest, type_); };
  const auto converted = co_await offload(offload_, std::move(convert));
  if (!converted) {
    log_.info("Loading the original files, without a converted copy",
              {{"name", name}, {"error", converted.error().message}});
  } else if (const std::optional<adapter::ConvertedCopy>& copy = *converted) {
    if (copy->is_new) log_.info("Converted", {{"name", name}, {"path", copy->directory}});
    const std::string directory = copy->directory;
    Result<> loaded = co_await engine_->load(name, directory);
    if (loaded || loaded.error().kind != Error::Kind::kInvalid) co_return loaded;
  }
  co_return co_await engine_->load(name, folder);
}

Async<std::vector<engine::HeldAdapter>> ConvertingEngine::list() {
  CO_TRY(std::vector<engine::HeldAdapter> adapters, co_await engine_->list());
  for (engine::HeldAdapter& held : adapters)
    held.folder = adapter::original_directory(cache_, held.folder);
  co_return adapters;
}

Task<> ConvertingEngine::remove_copies_after_end(Clock* clock) {
  // vLLM closes its port only after it has stopped its workers.
  constexpr Duration kEndLimit = std::chrono::seconds(10);
  constexpr Duration kEndRecheck = std::chrono::milliseconds(100);
  for (const SteadyTime end = clock->now() + kEndLimit; clock->now() < end;) {
    const engine::EngineHealth health = co_await engine_->health();
    if (health.cause == engine::HealthCause::kNotListening) {
      auto remove = [this] { return adapter::remove_converted(cache_); };
      (void)co_await offload(offload_, std::move(remove));  // What is left ends with its hold.
      co_return;
    }
    co_await clock->sleep_for(kEndRecheck);
  }
}

}  // namespace dynamod::agent
