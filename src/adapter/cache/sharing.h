// Lets agents that run as different users write one cache directory, such as a node's hostPath. The
// root directory's mode is the only record that a cache is shared. All calls block.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace dynamod::adapter {

// Gives `group` write access to `root`, to the cache's files in it, and to what is created there
// later. Other users can then no longer read the weights. Other files in `root` stay as they are.
// Does nothing if another group or anyone may write `root` already, or if the process is not root.
[[nodiscard]] Result<> share_cache(const std::string& root, std::uint32_t group);

// The permission bits that new files need in a cache whose root has `root_mode`.
[[nodiscard]] unsigned shared_write_bits(unsigned root_mode);
// Removes those bits from the process's umask. Does nothing if `root` does not exist.
void follow_cache_permissions(const std::string& root);

}  // namespace dynamod::adapter
