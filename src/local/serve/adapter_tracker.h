// Decides from repeated searches when an adapter's files have settled, and when it is gone. Pure.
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
    std::vector<std::string> gone = {};      // names; each is returned once
  };

  [[nodiscard]] Changes update(const AdapterSearch& search, SteadyTime now);

  // These files were served or refused.
  void done(const FoundAdapter& adapter);
  // They are returned again after kPostponeTime, or when they have changed.
  void postpone(const FoundAdapter& adapter, SteadyTime now);

 private:
  struct Entry {
    FoundAdapter seen = {};
    SteadyTime changed_at = {};
    SteadyTime seen_at = {};
    std::optional<FoundAdapter> done = {};
  };

  std::map<std::string, Entry> entries_;  // by name
};

}  // namespace dynamod::serve
