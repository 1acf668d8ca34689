#include "agent/engine/prefix_cache_guard.h"

#include <utility>

#include "base/text/hash.h"

namespace dynamod::engine {

namespace {

constexpr std::size_t kPathSizeMax = 4096;

}  // namespace

PrefixCacheGuard::PrefixCacheGuard(std::unique_ptr<Engine> engine, const Clock& clock,
                                   Folders& folders, std::string directory)
    : EngineWrapper(*engine),
      engine_(std::move(engine)),
      clock_(clock),
      folders_(folders),
      directory_(std::move(directory)) {
  for (const std::string& key : folders_.list(directory_).value_or(std::vector<std::string>())) {
    const std::string weights =
        folders_.read_at(directory_ + "/" + key, 0, kPathSizeMax).value_or("");
    if (const auto dropped = ledger_.unloaded(key, weights)) save(*dropped);
  }
}

// The files need not survive a crash of the machine, because the engine's cache does not. If they
// cannot be written, the ledger in memory still works.
void PrefixCacheGuard::save(const std::string& key) {
  const std::string path = directory_ + "/" + key;
  const std::optional<std::string> weights = ledger_.cached_weights(key);
  if (!weights) {
    (void)folders_.remove(path);
  } else if (folders_.make(directory_)) {
    (void)folders_.fill(path, *weights);
  }
}

Async<> PrefixCacheGuard::load(std::string name, std::string folder) {
  const auto known = loaded_.find(name);
  const bool displaces = known != loaded_.end() && known->second != folder;
  if (displaces) co_await note_unload(name);
  const Result<> loaded = co_await engine_->load(name, folder);
  ++changes_;
  if (!loaded) co_return loaded;
  note_load(name, folder);
  co_await reset_if_due();
  co_return loaded;
}

Async<> PrefixCacheGuard::unload(std::string name) {
  co_await note_unload(name);
  const Result<> unloaded = co_await engine_->unload(name);
  ++changes_;
  // Record it again: the adapter's last requests may have refilled the cache after a reset that ran
  // during the unload.
  if (unloaded) co_await note_unload(name);
  loaded_.erase(name);  // if it is still there, the next list says so
  co_return unloaded;
}

Async<std::vector<HeldAdapter>> PrefixCacheGuard::list() {
  const std::uint64_t changes_before = changes_;
  CO_TRY(std::vector<HeldAdapter> listed, co_await engine_->list());
  // A list that overlapped a load or an unload may be stale, so the ledger ignores it.
  if (changes_ != changes_before) co_return listed;
  for (const HeldAdapter& adapter : listed) {
    if (!loaded_.contains(adapter.name)) note_load(adapter.name, adapter.folder);
  }
  co_await reset_if_due();
  co_return listed;
}

Async<NextToken> PrefixCacheGuard::next_token(std::string adapter) {
  return engine_->next_token(std::move(adapter));
}

Task<EngineHealth> PrefixCacheGuard::health() {
  EngineHealth health = co_await engine_->health();
  if (health.cause == HealthCause::kNotListening) {  // the next process has an empty cache
    if (!ledger_.empty()) (void)folders_.remove(directory_);
    ledger_ = {};
    loaded_.clear();
    caches_by_name_.reset();
  }
  co_return health;
}

std::string PrefixCacheGuard::warning(const std::string& name) const {
  return ledger_.has_stale() ? ledger_.warning(sha256_hex(name)) : "";
}

Task<> PrefixCacheGuard::note_unload(std::string name) {
  if (!loaded_.contains(name)) co_return;
  if (!caches_by_name_) {
    const Result<bool> answer = co_await engine_->caches_by_name();
    if (answer) caches_by_name_ = *answer;
  }
  const auto known = loaded_.find(name);
  if (known == loaded_.end() || !caches_by_name_.value_or(true)) co_return;
  const std::string key = sha256_hex(name);
  if (const auto dropped = ledger_.unloaded(key, known->second)) save(*dropped);
  save(key);
}

void PrefixCacheGuard::note_load(const std::string& name, const std::string& folder) {
  loaded_[name] = folder;
  const std::string key = sha256_hex(name);
  if (!ledger_.cached_weights(key)) return;
  ledger_.loaded(key, folder);
  save(key);
  preempt_at_ = clock_.now() + kPreemptAfter;
}

Task<> PrefixCacheGuard::reset_if_due() {
  if (!ledger_.wants_reset(clock_.now())) co_return;
  const std::uint64_t mark = ledger_.begin_reset(clock_.now());
  const ResetMode mode = clock_.now() < preempt_at_ ? ResetMode::kIfIdle : ResetMode::kPreempt;
  const worker::CacheReset reset = co_await engine_->reset_prefix_cache(mode);
  for (const std::string& key : ledger_.finish_reset(mark, reset)) save(key);
}

}  // namespace dynamod::engine
