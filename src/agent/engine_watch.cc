// Following the engine: when it takes adapters, which it holds, and whether it was restarted.
#include <algorithm>
#include <utility>

#include "agent/adapters.h"

namespace dynamod::agent {

namespace {

constexpr Duration kStartingPeriod = std::chrono::seconds(1);
constexpr Duration kReadyPeriod = std::chrono::seconds(5);

const engine::HeldAdapter* find(const std::vector<engine::HeldAdapter>& held,
                                const std::string& name) {
  const auto place = std::ranges::find(held, name, &engine::HeldAdapter::name);
  return place == held.end() ? nullptr : &*place;
}

}  // namespace

Async<> Adapters::watch_engine() {
  for (;;) {
    co_await look_at_engine();
    measure_speed();
    (void)co_await services_.storage.keep_alive();
    const SteadyTime now = services_.clock.now();
    const bool ended =
        std::ranges::any_of(lingering_, [now](const auto& one) { return one.second <= now; });
    if (ended) (void)co_await update_holds();
    const bool ready = readiness_ == Readiness::kReady;
    co_await services_.clock.sleep_for(ready ? kReadyPeriod : kStartingPeriod);
  }
}

void Adapters::measure_speed() {
  const SteadyTime now = services_.clock.now();
  for (auto& [name, shown] : shown_) {
    const auto progress = shown.watch ? shown.watch->progress.load() : nullptr;
    if (!progress) continue;
    const std::uint64_t bytes = progress->done_bytes;
    if (shown.first_look == SteadyTime() || bytes < shown.first_bytes) {
      shown.first_look = now;
      shown.first_bytes = bytes;
    }
    const double seconds = std::chrono::duration<double>(now - shown.first_look).count();
    if (seconds <= 0) continue;
    shown.bytes_per_second =
        static_cast<std::uint64_t>(static_cast<double>(bytes - shown.first_bytes) / seconds);
  }
}

Task<> Adapters::look_at_engine() {
  const engine::EngineHealth health = co_await services_.engine.health();
  Readiness now = Readiness::kStarting;
  std::string message = health.message;
  if (health.state == engine::EngineState::kNoLora) now = Readiness::kWithoutLora;
  if (health.state == engine::EngineState::kReady) {
    Result<> seen;
    if (adopted_) {
      seen = co_await find_lost();
    } else {
      seen = co_await adopt();
    }
    if (seen) now = Readiness::kReady;
    if (!seen) message = seen.error().message;
  }
  set_readiness(now, message);
}

void Adapters::set_readiness(Readiness now, const std::string& message) {
  if (now != readiness_) {
    services_.log.info(now == Readiness::kReady ? "The engine is ready" : "The engine is not ready",
                       {{"engine", std::string(services_.engine.kind())}, {"message", message}});
  }
  readiness_ = now;
  ready_metric_.set(now == Readiness::kReady ? 1 : 0);
}

// Which content this is, as far as anybody knows. Nothing when it may be one of two, and the engine
// does not say which.
std::optional<Version> Adapters::identify(const engine::HeldAdapter& adapter) const {
  const auto known = journal_.find(adapter.name);
  const JournalEntry entry = known == journal_.end() ? JournalEntry() : known->second;
  if (adapter.folder.empty() && entry.next) return std::nullopt;
  for (const auto& candidate : {entry.held, entry.next}) {
    const bool fits =
        candidate && (adapter.folder.empty() || folder_of(*candidate) == adapter.folder);
    if (fits) return candidate;
  }
  std::string digest = services_.storage.digest_of(adapter.folder);
  if (digest.empty()) return Version{.folder = adapter.folder};
  return Version{.digest = std::move(digest)};
}

// Once, after our own start: the engine says what it holds, the journal says where that is from.
Async<> Adapters::adopt() {
  CO_TRY(const auto held, co_await services_.engine.list());
  Journal journal;
  for (const engine::HeldAdapter& adapter : held) {
    std::optional<Version> version = identify(adapter);
    if (version) {
      journal[adapter.name].held = std::move(version);
    } else {
      CO_CHECK(co_await services_.engine.unload(adapter.name));  // we were killed in the middle
    }
  }
  for (const auto& [name, entry] : journal_) {
    if (journal.contains(name)) continue;
    services_.log.info("The engine no longer holds an adapter", {{"lora", name}});
    if (!entry.held || !entry.next) continue;
    // We were killed while we replaced it: the last good one comes back.
    journal[name].held = entry.held;
    lost_.insert(name);
  }
  journal_ = std::move(journal);
  CO_CHECK(co_await file_.save(journal_));
  // An earlier run may have had some of these unloaded just before it ended.
  CO_TRY(const auto earlier, co_await services_.storage.holds());
  for (const std::string& digest : earlier) part_from(digest);
  CO_CHECK(co_await update_holds());
  adopted_ = true;
  const std::set<std::string> lost = lost_;
  for (const std::string& name : lost) (void)co_await restore_now(name);
  co_return Result<>();
}

Async<> Adapters::find_lost() {
  const std::uint64_t before = changes_;
  CO_TRY(auto held, co_await services_.engine.list());
  if (changes_ != before) co_return Result<>();  // the list may be older than the journal
  std::vector<std::string> missing;
  for (const auto& [name, entry] : journal_) {
    if (lanes_.contains(name) || !entry.held) continue;
    // It may have been started with another one of this name.
    const engine::HeldAdapter* there = find(held, name);
    const bool is_right =
        there != nullptr && (there->folder.empty() || there->folder == folder_of(*entry.held));
    if (!is_right) missing.push_back(name);
    if (is_right && lost_.erase(name) > 0) shown_.erase(name);  // it came late
  }
  for (const std::string& name : missing) {
    // Others gave it, and may have taken it; or the unload has happened after all.
    const bool is_ours = !journal_[name].held->digest.empty() || lost_.contains(name);
    if (!is_ours || parting_.erase(name) > 0) {
      journal_.erase(name);
      continue;
    }
    lost_.insert(name);
    const auto work = std::make_shared<Work>();
    work->kind = Work::Kind::kRestore;
    work->name = name;
    (void)co_await ask(work, Wait::kNot);
  }
  co_return co_await find_strays(std::move(held));
}

// What the engine has without our knowledge: a load that was given up has ended after all, or it is
// from others.
Async<> Adapters::find_strays(std::vector<engine::HeldAdapter> held) {
  std::size_t changes = 0;
  for (const engine::HeldAdapter& adapter : held) {
    const std::string& name = adapter.name;
    const bool is_known = journal_.contains(name) && journal_[name].held;
    if (is_known || lanes_.contains(name)) continue;
    std::optional<Version> version = identify(adapter);
    if (version) {
      journal_[name] = {std::move(version), std::nullopt};
      shown_.erase(name);
      ++changes;
    } else {
      const auto work = std::make_shared<Work>();
      work->kind = Work::Kind::kUnload;
      work->name = name;
      (void)co_await ask(work, Wait::kNot);
    }
  }
  // Given up, and so long ago that it is over.
  changes += std::erase_if(journal_, [this](const auto& one) {
    const auto& [name, entry] = one;
    return !entry.held && !lanes_.contains(name) && !lingering_.contains(entry.next->digest);
  });
  if (changes == 0) co_return Result<>();
  (void)co_await file_.save(journal_);
  co_return co_await update_holds();
}

}  // namespace dynamod::agent
