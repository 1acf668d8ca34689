// Updates of the holds, kept apart from fetches.
#include "agent/cache_holds.h"

#include <algorithm>
#include <utility>

namespace dynamod::agent {

namespace {

constexpr std::size_t kRecordsReadPerChange = 8;

}  // namespace

void CacheHolds::retain(const std::string& digest, Duration duration) {
  if (duration <= Duration::zero()) return;
  SteadyTime& until = retained_[digest];
  until = std::max(until, clock_.now() + duration);
}

Task<> CacheHolds::wait_for_update() {
  while (is_updating_) co_await updated_.wait();
}

Task<> CacheHolds::begin_fetch() {
  co_await wait_for_update();
  ++fetches_;
}

Async<> CacheHolds::changed(std::size_t records) {
  if (++changes_ * kRecordsReadPerChange < records + retained_.size()) co_return Result<>();
  co_return co_await update();
}

Async<> CacheHolds::update() {
  if (fetches_ > 0 || is_updating_) co_return Result<>();
  changes_ +=
      std::erase_if(retained_, [this](const auto& entry) { return entry.second <= clock_.now(); });
  if (std::exchange(changes_, 0) == 0) co_return Result<>();
  Digests wanted = in_use_();
  for (const auto& [digest, until] : retained_) wanted.insert(digest);
  wanted.insert(pinned_.begin(), pinned_.end());
  wanted.erase("");  // an adapter outside the cache
  is_updating_ = true;
  Result<> updated = co_await storage_.hold_only(std::move(wanted));
  is_updating_ = false;
  ++finished_updates_;
  updated_.notify_all();
  if (!updated) ++changes_;
  co_return updated;
}

}  // namespace dynamod::agent
