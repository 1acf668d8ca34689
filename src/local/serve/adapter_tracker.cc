// Compares each search with the one before.
#include "local/serve/adapter_tracker.h"

#include <algorithm>

namespace dynamod::serve {

AdapterTracker::Changes AdapterTracker::update(const AdapterSearch& search, SteadyTime now) {
  Changes changes;
  for (const FoundAdapter& adapter : search.adapters) {
    Entry& entry = entries_[adapter.name];
    if (entry.seen != adapter) {
      entry.seen = adapter;
      entry.changed_at = now;
    }
    entry.seen_at = now;
    if (entry.done == adapter) continue;
    if (!entry.pending_since) entry.pending_since = now;
    if (now - entry.changed_at >= kSettleTime) {
      changes.settled.push_back(adapter);
    } else if (now - *entry.pending_since >= kSettleTime) {
      changes.busy.push_back(adapter);
    }
  }
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const bool is_gone = search.is_complete && now - entry->second.seen_at >= kGoneTime;
    if (is_gone) changes.gone.push_back(entry->first);
    entry = is_gone ? entries_.erase(entry) : std::next(entry);
  }
  return changes;
}

void AdapterTracker::done(const FoundAdapter& adapter) {
  Entry& entry = entries_[adapter.name];
  entry.done = adapter;
  entry.pending_since.reset();
}

void AdapterTracker::postpone(const FoundAdapter& adapter, SteadyTime now) {
  Entry& entry = entries_[adapter.name];
  entry.pending_since = entry.changed_at = now + kPostponeTime - kSettleTime;
}

bool SavePause::has_begun(const SaveState& state, SteadyTime now) {
  constexpr Duration kFileTimeStep = std::chrono::milliseconds(10);  // the kernel's coarsest tick
  if (state.is_open) return false;
  if (state.stamp != stamp_) {
    stamp_ = state.stamp;
    since_ = now;
    ++closed_states_;
  }
  if (now - since_ >= kSettleTime) return true;
  if (closed_states_ < 2 || state.changed_at.empty()) return false;
  // A file that is much older is not written by these saves.
  const Duration newest = std::ranges::max(state.changed_at);
  Duration spread{};
  for (const Duration time : state.changed_at) {
    if (newest - time < 2 * kSettleTime) spread = std::max(spread, newest - time);
  }
  return now - since_ > spread + kFileTimeStep;
}

}  // namespace dynamod::serve
