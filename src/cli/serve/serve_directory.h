// The data directory of `dynamod serve`. serve_memory.h describes what outlasts a run.
#pragma once

#include <string>

#include "base/result.h"
#include "base/system/unique_fd.h"

namespace dynamod::cli {

// Creates the directory or takes over that of an earlier `serve`, and stops pods that were left
// behind. It is this process's while the result is open. Refuses a directory that is in use or that
// holds anything else.
[[nodiscard]] Result<UniqueFd> claim_serve_directory(const std::string& data_dir);

// Removes the last run's pods, and what their agents held in the cache.
[[nodiscard]] Result<> clear_last_run(const std::string& data_dir);

}  // namespace dynamod::cli
