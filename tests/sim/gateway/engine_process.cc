// The engine's side of the invariants.
#include "sim/gateway/engine_process.h"

#include <filesystem>
#include <utility>

#include <fmt/format.h>

namespace dynamod::sim {

namespace {

constexpr Duration kEngineCallTime = std::chrono::milliseconds(3);

}  // namespace

EngineProcess::EngineProcess(WorkerWorld world, std::string pod, std::string address,
                             const Volume& volume)
    : world_(world),
      pod_(std::move(pod)),
      address_(std::move(address)),
      volume_(volume),
      mock_(world.environment.loop,
            {.slots = world.environment.options.slots,
             .load_time = world.environment.options.is_real_size ? Duration() : kEngineLoadTime,
             .token_rate = kTokensPerSecond}),
      completions_(world.environment.loop, mock_, kBaseModel, others_),
      routes_(world.environment, mock_, completions_,
              [this] { tasks_.spawn("crash", crash_soon()); }),
      tasks_(world.environment.loop.executor()) {
  http::Handler* routes = &routes_;
  if (world_.environment.options.is_real_size)
    routes = &batch_.emplace(world_.environment, pod_, mock_);
  world_.environment.net.listen(address_, *routes);
}

Task<> EngineProcess::terminate() {
  batch_->scheduler().abort_all();
  co_await world_.environment.loop.sleep_for(kEngineCallTime);
  kill();
}

void EngineProcess::kill() {
  if (std::exchange(is_dead_, true)) return;
  world_.environment.net.close(address_);
  changed_.notify_all();
}

bool EngineProcess::has_files(const std::string& directory) const {
  return world_.open_disk ? std::filesystem::exists(directory)
                          : volume_.holds.contains(digest_in(directory));
}

Async<> EngineProcess::crash_soon() {
  Environment& environment = world_.environment;
  co_await environment.loop.sleep_for(
      environment.between(kEngineCallTime, std::chrono::seconds(2)));
  environment.note(pod_ + " engine: a request ends it");
  kill();
  co_return Result<>();
}

Async<> EngineProcess::load(std::string name, std::string directory) {
  if (routes_.ailment() == Ailment::kNoLoads)
    co_return fail(Error::Kind::kInternal, "out of memory");
  Environment& environment = world_.environment;
  const std::string digest = digest_in(directory);
  if (!world_.open_disk && world_.store.with_digest(digest)->content == Content::kRefusedByEngine)
    co_return fail(Error::Kind::kBadRequest, "the weights do not fit the base model");
  std::set<std::string> occupants(loading_.begin(), loading_.end());
  for (const auto& [held, held_directory] : mock_.held()) occupants.insert(held);
  occupants.insert(name);
  environment.note(fmt::format("{} engine: load {} in slot {}", pod_, name, occupants.size()));
  if (occupants.size() > environment.options.slots.host && !world_.models.may_be_kept(digest)) {
    environment.violate(fmt::format("demand exceeds the host slots of {} with {}", pod_, name));
  }
  if (!has_files(directory)) {
    environment.violate(fmt::format("{} loads {} from files that are not held", pod_, name));
  }
  const auto held = mock_.held().find(name);
  if (held != mock_.held().end() && held->second != directory && mock_.in_flight().contains(name)) {
    environment.violate(fmt::format("{} replaces {} while it is in flight", pod_, name));
  }
  const auto has_ended = std::make_shared<bool>(false);
  loading_.insert(name);
  const bool is_fatal = routes_.ailment() == Ailment::kFatalLoads;
  tasks_.spawn(
      "load", is_fatal ? crash_soon() : run_load(std::move(name), std::move(directory), has_ended));
  while (!*has_ended && !is_dead_) co_await changed_.wait();
  if (is_dead_) co_return fail(Error::Kind::kMayHaveArrived, "connection reset");
  co_return Result<>();
}

Async<> EngineProcess::run_load(std::string name, std::string directory,
                                std::shared_ptr<bool> has_ended) {
  if (batch_) co_await batch_->scheduler().load(name);
  CO_CHECK(co_await mock_.load(name, std::move(directory)));
  loading_.erase(loading_.find(name));
  *has_ended = true;
  changed_.notify_all();
  co_return Result<>();
}

Async<> EngineProcess::unload(std::string name) {
  world_.environment.note(fmt::format("{} engine: unload {}", pod_, name));
  if (world_.environment.options.has_frontend()) {
    if (unloading_.insert(name).second) tasks_.spawn("unload", unload_when_idle(name));
    while (unloading_.contains(name) && !is_dead_) co_await changed_.wait();
    if (is_dead_) co_return fail(Error::Kind::kMayHaveArrived, "connection reset");
    co_return Result<>();
  }
  if (mock_.in_flight().contains(name)) {
    world_.environment.violate(fmt::format("{} evicts {} while it is in flight", pod_, name));
  }
  check_files();
  co_return co_await mock_.unload(std::move(name));
}

// As Dynamo's worker does it from 1.6 on.
Async<> EngineProcess::unload_when_idle(std::string name) {
  while (mock_.in_flight().contains(name) && !is_dead_)
    co_await world_.environment.loop.sleep_for(kEngineLoadTime);
  CO_CHECK(co_await mock_.unload(name));
  unloading_.erase(name);
  changed_.notify_all();
  co_return Result<>();
}

void EngineProcess::check_files() const {
  for (const auto& [name, directory] : mock_.held()) {
    if (is_dead_ || has_files(directory)) continue;
    world_.environment.violate(fmt::format("{} released the files of {} too early", pod_, name));
  }
}

// A dead process waits here until its tasks are cancelled.
Task<> EngineLink::travel() {
  co_await environment_.loop.sleep_for(environment_.between(Duration::zero(), kEngineCallTime));
  while (is_dead_) co_await environment_.loop.sleep_for(std::chrono::hours(24));
}

Result<EngineProcess*> EngineLink::connect() const {
  if (is_dead_ || engines_.back()->is_dead()) {
    return fail(Error::Kind::kUnavailable, "connect: connection refused");
  }
  return engines_.back().get();
}

// It arrives at once, so that the engine counts its slots at the moment of the agent's decision.
Async<> EngineLink::load(std::string name, std::string folder) {
  CO_TRY(EngineProcess* const process, connect());
  const Result<> loaded = co_await process->load(std::move(name), std::move(folder));
  co_await travel();
  co_return loaded;
}

Async<> EngineLink::unload(std::string name) {
  co_await travel();
  CO_TRY(EngineProcess* const process, connect());
  const Result<> unloaded = co_await process->unload(std::move(name));
  co_await travel();
  co_return unloaded;
}

Async<std::vector<engine::HeldAdapter>> EngineLink::list() {
  co_await travel();
  CO_TRY(const EngineProcess* const process, connect());
  process->check_files();
  std::vector<engine::HeldAdapter> held;
  for (const auto& [name, directory] : process->mock().held())
    held.push_back({name, traits().has_frontend ? "" : directory});
  co_await travel();
  co_return held;
}

Async<engine::NextToken> EngineLink::next_token(std::string adapter) {
  co_await travel();
  CO_TRY(const EngineProcess* const process, connect());
  const auto held = process->mock().held().find(adapter);
  if (held != process->mock().held().end() && !traits().has_frontend &&
      environment_.failing_weights.contains(digest_in(held->second)))
    co_return fail(Error::Kind::kInternal, "the adapter's output is not finite");
  co_return fail(Error::Kind::kInvalid, "the mock engine runs no model");
}

Task<engine::EngineHealth> EngineLink::health() {
  co_await travel();
  if (connect()) co_return engine::EngineHealth{engine::EngineState::kReady, ""};
  co_return engine::EngineHealth{engine::EngineState::kStarting, "connection refused",
                                 engine::HealthCause::kNotListening};
}

}  // namespace dynamod::sim
