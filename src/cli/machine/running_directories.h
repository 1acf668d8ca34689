// Finds a `dynamod up` or `dynamod demo` that runs without --data-dir.
#pragma once

#include <string>
#include <vector>

#include "base/system/env.h"

namespace dynamod::cli {

// The data directories, $DYNAMOD_DATA_DIR and that of `dynamod up` first. They need not exist.
[[nodiscard]] std::vector<std::string> default_directories(const base::Env& env);
// Those of them on which something runs.
[[nodiscard]] std::vector<std::string> running_directories(const base::Env& env);

}  // namespace dynamod::cli
