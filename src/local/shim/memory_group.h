// A memory limit for one container: a control group of its own, where the machine lets us make one
// (version 2 in a delegated subtree, version 1 as root). Elsewhere there is no limit.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/system/unique_fd.h"

namespace dynamod::shim {

class MemoryGroup {
 public:
  // Null: not here. `name` is unique on the machine.
  [[nodiscard]] static std::unique_ptr<MemoryGroup> make(const std::string& name,
                                                         std::int64_t bytes_max);
  MemoryGroup(const MemoryGroup&) = delete;
  MemoryGroup& operator=(const MemoryGroup&) = delete;
  ~MemoryGroup();  // when all its processes are gone

  // A process that writes "0" to it joins, with all that it starts later.
  [[nodiscard]] int entrance() const { return entrance_.get(); }

  // The kernel has killed one of its processes because of the limit.
  [[nodiscard]] bool has_killed() const;

 private:
  MemoryGroup(std::string path, bool second_version, base::UniqueFd entrance);

  std::string path_;
  bool second_version_;
  base::UniqueFd entrance_;
};

}  // namespace dynamod::shim
