#include "agent/fetch/file_holds.h"

#include <algorithm>
#include <utility>

namespace dynamod::agent {

constexpr std::size_t kRecordsReadPerChange = 8;

void FileHolds::retain(const std::string& digest, Duration duration) {
  if (duration <= Duration::zero()) return;
  SteadyTime& until = retained_[digest];
  until = std::max(until, clock_.now() + duration);
}

Task<bool> FileHolds::confirm(std::string digest, std::uint64_t updates_before) {
  if (!updating_.is_locked() && finished_updates_ == updates_before) co_return true;
  co_await updating_.wait_for_holder();  // later updates see the digest
  const Result<bool> is_held = co_await storage_.is_intact(std::move(digest));
  co_return is_held.value_or(false);
}

Async<> FileHolds::changed(std::size_t records) {
  if (++changes_ * kRecordsReadPerChange < records + retained_.size()) co_return Result<>();
  co_return co_await update();
}

Async<> FileHolds::update() {
  const AsyncMutex::Lock lock = updating_.try_lock();
  if (!lock) co_return Result<>();
  changes_ +=
      std::erase_if(retained_, [this](const auto& entry) { return entry.second <= clock_.now(); });
  if (std::exchange(changes_, 0) == 0) co_return Result<>();
  Digests wanted = in_use_();
  for (const auto& [digest, until] : retained_) wanted.insert(digest);
  wanted.erase("");  // an adapter outside the cache
  Result<> updated = co_await storage_.hold_only(std::move(wanted));
  ++finished_updates_;
  if (!updated) ++changes_;
  co_return updated;
}

}  // namespace dynamod::agent
