// The names that demand has loaded, in a file, so that the agent's next run does not take them for
// kept copies. Versioned names need none, since their form identifies them. The file is not synced:
// no engine outlives its machine.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "agent/storage.h"
#include "base/broadcast.h"

namespace dynamod::agent {

[[nodiscard]] std::string encode_demand_names(const std::set<std::string>& names);
// Returns no name for text of another format.
[[nodiscard]] std::set<std::string> decode_demand_names(std::string_view text);

class DemandNames {
 public:
  // Both outlive the object.
  DemandNames(const Clock& clock, Storage& storage) : clock_(clock), storage_(storage) {}

  [[nodiscard]] Async<> load();

  [[nodiscard]] bool contains(const std::string& name) const { return names_.contains(name); }

  // Each returns when the file has the change.
  [[nodiscard]] Async<> add(std::string name);
  [[nodiscard]] Async<> remove(std::string name);
  // Removes the names that are not `in_engine`, unless a load of them may still arrive.
  [[nodiscard]] Async<> prune(std::function<bool(const std::string&)> in_engine);

  // A load of this name got no answer.
  void expect_late_load(const std::string& name);

 private:
  Async<> flush();

  const Clock& clock_;
  Storage& storage_;
  std::map<std::string, SteadyTime> names_;  // with the time until which a load may arrive
  bool is_unwritten_ = false;
  bool is_writing_ = false;
  Broadcast written_;
};

}  // namespace dynamod::agent
