// Records in a file which names were loaded on demand, and with which versions. A restarted agent
// can then report them, and does not mistake them for kept copies. Versioned names are recognised
// by their form and need no record. The file is not synced, because no engine outlives its machine.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "agent/storage.h"
#include "base/async_mutex.h"
#include "protocol/placement/version.h"

namespace dynamod::agent {

using VersionsByName = std::map<std::string, placement::Version>;

[[nodiscard]] std::string encode_demand_names(const VersionsByName& names);
// Returns no name for text of another format.
[[nodiscard]] VersionsByName decode_demand_names(std::string_view text);

class DemandNames {
 public:
  // Both outlive the object.
  DemandNames(const Clock& clock, Storage& storage) : clock_(clock), storage_(storage) {}

  [[nodiscard]] Async<> load();

  [[nodiscard]] const VersionsByName& all() const { return names_; }

  // Each returns when the file has the change.
  [[nodiscard]] Async<> add(std::string name, placement::Version version);
  [[nodiscard]] Async<> remove(std::string name);
  // Removes the names that are not `in_engine`, unless a load of them may still arrive.
  [[nodiscard]] Async<> prune(std::function<bool(const std::string&)> in_engine);

  // Call when a load gets no answer, so that prune() keeps the name while the load may still
  // arrive.
  void expect_late_load(const std::string& name);

 private:
  Async<> flush();

  const Clock& clock_;
  Storage& storage_;
  VersionsByName names_;
  // Maps a name to the time until which its load may arrive.
  std::map<std::string, SteadyTime> late_loads_;
  std::uint64_t changes_ = 0;
  std::uint64_t written_changes_ = 0;
  AsyncMutex writing_;
};

}  // namespace dynamod::agent
