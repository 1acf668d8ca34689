// Compares each search with the one before.
#include "local/serve/adapter_tracker.h"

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
    if (entry.done != adapter && now - entry.changed_at >= kSettleTime)
      changes.settled.push_back(adapter);
  }
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const bool is_gone = search.is_complete && now - entry->second.seen_at >= kGoneTime;
    if (is_gone) changes.gone.push_back(entry->first);
    entry = is_gone ? entries_.erase(entry) : std::next(entry);
  }
  return changes;
}

void AdapterTracker::done(const FoundAdapter& adapter) {
  entries_[adapter.name].done = adapter;
}

void AdapterTracker::postpone(const FoundAdapter& adapter, SteadyTime now) {
  entries_[adapter.name].changed_at = now + kPostponeTime - kSettleTime;
}

}  // namespace dynamod::serve
