// Polls the engine: whether it is ready, and whether it holds what the records say.
#include <algorithm>
#include <utility>

#include "agent/adapters.h"
#include "base/wait_for.h"
#include "agent/engine/engine_http.h"
#include "agent/engine/keyed_transport.h"
#include "base/seconds.h"

namespace dynamod::agent {

namespace {

constexpr Duration kStartingPeriod = std::chrono::seconds(1);
constexpr Duration kReadyPeriod = std::chrono::seconds(5);
constexpr Duration kCacheSweepPeriod = std::chrono::seconds(2);
constexpr Duration kPollPauseMin = std::chrono::milliseconds(100);
// A gateway waits three heartbeats for its snapshot, so this must be well below that.
constexpr Duration kRestartCheckLimit = std::chrono::seconds(1);
// This many inconclusive polls in a row make a ready engine unready.
constexpr std::uint64_t kFailedPollsMax = 3;

}  // namespace

Async<> Adapters::watch_engine() {
  for (;;) {
    ++started_polls_;
    co_await poll_engine();
    ++finished_polls_;
    polls_changed_.notify_all();
    measure_progress();
    drop_expired_failures();
    Result<> done = co_await services_.storage.keep_alive();
    warn_if_failed("renew the holds on cached adapters", done);
    co_await work_.check_files();
    if (has_adopted_) {
      done = co_await holds_.update();
      warn_if_failed("release cached adapters", done);
      done = co_await journal_.compact();
      warn_if_failed("catch up with the journal", done);
    }
    const bool is_settled = readiness_ == Readiness::kReady && !has_failed_poll();
    const Duration period = is_settled ? kReadyPeriod : kStartingPeriod;
    co_await services_.clock.sleep_for(kPollPauseMin);
    auto is_requested = [this] { return requested_poll_ > started_polls_; };
    (void)co_await wait_for(services_.clock, polls_changed_, period - kPollPauseMin, is_requested);
  }
}

Async<> Adapters::sweep_cache() {
  for (;;) {
    co_await services_.clock.sleep_for(kCacheSweepPeriod);
    const Result<> swept = co_await services_.storage.sweep(services_.clock.now());
    warn_if_failed("sweep the cache", swept);
  }
}

void Adapters::request_poll() {
  if (std::exchange(requested_poll_, started_polls_ + 1) <= started_polls_)
    polls_changed_.notify_all();
}

Task<> Adapters::poll_soon() {
  request_poll();
  const std::uint64_t wanted = requested_poll_;
  while (finished_polls_ < wanted) co_await polls_changed_.wait();
}

Task<> Adapters::poll_within(Duration limit) {
  request_poll();
  const auto has_ended = [this, wanted = requested_poll_] { return finished_polls_ >= wanted; };
  (void)co_await wait_for(services_.clock, polls_changed_, limit, has_ended);
}

Task<> Adapters::check_for_restart() {
  instance_doubted_at_ = services_.clock.now();
  co_await poll_within(kRestartCheckLimit);
}

void Adapters::warn_if_failed(const char* what, const Result<>& result) const {
  if (!result)
    services_.log.warning(std::string("Could not ") + what, {{"error", result.error().message}});
}

// A dead engine fails twice in a row; a connection that was dropped by chance does not.
Task<engine::EngineHealth> Adapters::check_health() {
  engine::EngineHealth health = co_await services_.engine.health();
  if (readiness_ != Readiness::kStarting && health.state == engine::EngineState::kStarting &&
      health.cause == engine::HealthCause::kOther) {
    health = co_await services_.engine.health();
  }
  if (health.state != engine::EngineState::kStarting) healthy_at_ = services_.clock.now();
  health_cause_ = health.cause;
  co_return health;
}

// Counts a failure that does not show the engine to be gone. Returns true if its readiness stays.
bool Adapters::tolerate_failed_poll(engine::HealthCause cause) {
  if (readiness_ == Readiness::kStarting || cause == engine::HealthCause::kDenied) return false;
  const bool is_left_to_monitor = progress_ && cause == engine::HealthCause::kBusy;
  failed_polls_ = is_left_to_monitor ? 1 : failed_polls_ + 1;
  return failed_polls_ < kFailedPollsMax;
}

Task<> Adapters::poll_engine() {
  const engine::EngineHealth health = co_await check_health();
  if (health.cause == engine::HealthCause::kBusy && tolerate_failed_poll(health.cause)) co_return;
  const bool has_started = readiness_ == Readiness::kStarting;
  if (options_.find_version && health.state != engine::EngineState::kStarting &&
      (has_started || !version_)) {
    version_ = co_await options_.find_version(has_started);
  }
  std::optional<std::string> denial;
  if (health.cause == engine::HealthCause::kDenied) denial = health.message;
  if (health.cause == engine::HealthCause::kNotListening) slots_.note_engine_ended();
  if (health.state != engine::EngineState::kReady) {
    set_denial(std::move(denial));
    const bool lacks_lora = health.state == engine::EngineState::kNoLora;
    if (lacks_lora) {  // it still serves its base model
      const auto listed = co_await services_.engine.list();
      if (listed) update_models();
    }
    set_readiness(lacks_lora ? Readiness::kWithoutLora : Readiness::kStarting, health.message);
    co_return;
  }
  if (has_frontend() && (has_started || instance_.id == 0)) {
    instance_ = co_await services_.engine.find_instance(SteadyTime::min());
  } else if (const std::optional<SteadyTime> since = instance_doubted_at_) {
    const placement::DynamoInstance found = co_await services_.engine.find_instance(*since);
    if (found.id != 0 && instance_doubted_at_ == since) instance_doubted_at_.reset();
    if (found.id != 0 && (found.id != instance_.id || found.sequences != 0)) instance_ = found;
  }
  Result<> observed;
  if (has_adopted_) {
    observed = co_await observe(false);
  } else {
    observed = co_await adopt();
  }
  if (!observed && tolerate_failed_poll(engine::health_after(observed.error()).cause)) co_return;
  if (observed) update_models();
  if (!observed && engine::is_denied(observed.error())) denial = observed.error().message;
  set_denial(std::move(denial));
  set_readiness(observed ? Readiness::kReady : Readiness::kStarting,
                observed ? health.message : observed.error().message);
}

void Adapters::set_readiness(Readiness readiness, const std::string& message) {
  const bool is_ready = readiness == Readiness::kReady;
  if (std::exchange(readiness_, readiness) != readiness) {
    services_.log.info(is_ready ? "The engine is ready" : "The engine is not ready",
                       {{"engine", std::string(services_.engine.kind())}, {"message", message}});
    if (readiness == Readiness::kStarting) work_.meter().forget_prompts();
    announce_state();
  }
  failed_polls_ = 0;
  ready_metric_.set(is_ready ? 1 : 0);
}

void Adapters::set_progress(ProgressReport report) {
  progress_ = report;
  announce_state();
}

void Adapters::announce_state() {
  slots_.table().copies().announce(Urgency::kHoldings);
  slots_.table().notify();
  if (on_readiness_change_) on_readiness_change_();
}

void Adapters::update_models() {
  placement::EngineModels models{.max_model_len = services_.engine.max_model_len()};
  const auto add = [](std::vector<std::string>& names, const std::string& name) {
    const bool fits = !name.empty() && name.size() <= kIdentifierSizeMax;
    if (fits && names.size() < placement::kEngineNamesMax) names.push_back(name);
  };
  for (const std::string& name : services_.engine.base_names()) add(models.served_names, name);
  for (const auto& [name, resident] : slots_.table().all()) {
    if (resident->weights.digest.empty()) add(models.unmanaged_adapters, name);
  }
  if (models.served_names.empty() || models_ == models) return;
  for (const std::string& name : models.unmanaged_adapters) {
    if (models_ && std::ranges::count(models_->unmanaged_adapters, name) > 0) continue;
    services_.log.warning(
        "The engine has an adapter that the agent did not load, as with --lora-modules or "
        "--lora-paths; it stays loaded, but needs a DynamoModel to be served by a gateway",
        {{"lora", name}});
  }
  models_ = std::move(models);
  slots_.table().copies().announce(Urgency::kHoldings);
}

void Adapters::set_denial(std::optional<std::string> message) {
  if (message && (!denial_ || denial_->message != *message))
    services_.log.warning("The engine denies the agent", {{"error", *message}});
  if (!message && denial_) services_.log.info("The engine no longer denies the agent");
  denial_.reset();
  if (message) denial_ = Refusal{lora::EndpointReason::kEngineDenied, *std::move(message)};
}

// Once per process: the engine says what it holds, and the journal where that came from.
Async<> Adapters::adopt() {
  // A full disk must not keep the loaded adapters from serving. Each poll tries again.
  (void)co_await journal_.flush();
  // The last process may have unloaded some of these just before it ended, or still been loading.
  CO_TRY(const auto earlier_holds, co_await services_.storage.holds());
  const bool was_loading = std::ranges::any_of(
      entries_, [](const auto& entry) { return entry.second.record.next.has_value(); });
  for (const std::string& digest : earlier_holds)
    holds_.retain(digest,
                  std::max(slots_.lingers(), was_loading ? kLateLoadLimit : Duration()));
  CO_CHECK(co_await observe(true));
  while (running_tasks_ > 0) co_await task_finished_.wait();
  has_adopted_ = true;
  (void)co_await holds_.update();
  co_return Result<>();
}

Async<> Adapters::observe(bool at_startup) {
  const std::uint64_t finished_before = finished_tasks_;
  CO_TRY(const auto listed, co_await slots_.list());
  if (finished_tasks_ != finished_before) co_return Result<>();  // the list may be out of date
  std::map<std::string, event::EngineCopy> copies;
  for (const engine::HeldAdapter& held : listed) {
    copies[held.name] = {held.folder, services_.storage.digest_of(held.folder)};
    entries_.try_emplace(held.name);
  }
  for (auto& [name, entry] : entries_) {
    if (entry.has_task) continue;
    event::Observed observed{.at_startup = at_startup};
    if (const auto copy = copies.find(name); copy != copies.end())
      observed.copy = std::move(copy->second);
    apply(name, observed);
    if (entry.record.phase != Phase::kIdle) start_task(name, entry);
  }
  co_return Result<>();
}

void Adapters::measure_progress() {
  const SteadyTime now = services_.clock.now();
  for (auto& [name, entry] : entries_) {
    const auto fetched = entry.progress ? entry.progress->fetch->progress() : nullptr;
    if (!fetched) continue;
    Progress& progress = *entry.progress;
    const std::uint64_t bytes = fetched->done_bytes;
    if (!progress.first_time || bytes < progress.first_bytes) {
      progress.first_time = now;
      progress.first_bytes = bytes;
    }
    const double seconds = to_seconds(now - *progress.first_time);
    if (seconds <= 0) continue;
    progress.bytes_per_second =
        static_cast<std::uint64_t>(static_cast<double>(bytes - progress.first_bytes) / seconds);
  }
}

}  // namespace dynamod::agent
