// Decides from repeated searches when an adapter's files have settled, when it is gone, and when a
// trainer that never lets them settle is between two saves. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "local/serve/adapter_search.h"

namespace dynamod::serve {

// A trainer writes the weights and the config one after the other.
inline constexpr Duration kSettleTime = std::chrono::seconds(1);
// Some tools delete a directory before they write it again.
inline constexpr Duration kGoneTime = std::chrono::seconds(10);
inline constexpr Duration kPostponeTime = std::chrono::seconds(15);

class AdapterTracker {
 public:
  struct Changes {
    std::vector<FoundAdapter> settled = {};  // returned again until done() is called
    // These keep changing for kSettleTime, and are returned like `settled`.
    std::vector<FoundAdapter> busy = {};
    std::vector<std::string> gone = {};  // names; each is returned once
  };

  [[nodiscard]] Changes update(const AdapterSearch& search, SteadyTime now);

  // These files were served or refused.
  void done(const FoundAdapter& adapter);
  // They are returned again after kPostponeTime, or when they have changed and settled.
  void postpone(const FoundAdapter& adapter, SteadyTime now);

 private:
  struct Entry {
    FoundAdapter seen = {};
    SteadyTime changed_at = {};
    SteadyTime seen_at = {};
    std::optional<SteadyTime> pending_since = {};  // the first change after done()
    std::optional<FoundAdapter> done = {};
  };

  std::map<std::string, Entry> entries_;  // The key is the adapter's name.
};

// Between the writes of one save, the files belong to two checkpoints. The pause between saves is
// the longer one, so files are of one save once they have stood still for longer than lies between
// their times.
class SavePause {
 public:
  // The first closed state does not count: it may be the middle of one slow save.
  [[nodiscard]] bool has_begun(const SaveState& state, SteadyTime now);

 private:
  std::string stamp_;
  int closed_states_ = 0;
  SteadyTime since_;
};

}  // namespace dynamod::serve
