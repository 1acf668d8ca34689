// Keeps file:// sources out of a cache that holds what was read with a Secret. A cache that never
// did stays readable, as in earlier releases. Blocking.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace dynamod::adapter {

// Marks the cache at `root`, for every agent that shares it and for good.
[[nodiscard]] Result<> mark_cache_private(const std::string& root);

// Error kForbidden if the cache is marked and one of `paths` leads into its content, whether or not
// the path exists. A path that cannot be resolved is an error of the source.
[[nodiscard]] Result<> check_outside_private_cache(const std::string& root,
                                                   const std::vector<std::string>& paths);

}  // namespace dynamod::adapter
