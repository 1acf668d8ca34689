// The data directory of `dynamod serve`. serve_memory.h describes what outlasts a run.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "base/system/unique_fd.h"

namespace dynamod::cli {

// Creates the directory or takes over that of an earlier `serve`, and stops pods that were left
// behind. It is this process's while the result is open. Refuses a directory that is in use or that
// holds anything else.
[[nodiscard]] Result<UniqueFd> claim_serve_directory(const std::string& data_dir);

[[nodiscard]] std::string serve_cache_dir(const std::string& data_dir);

// The names of the cache's snapshot lists: of the models that are served, and of the others.
inline constexpr std::string_view kLiveSnapshots = "live";
inline constexpr std::string_view kParkedSnapshots = "parked";

// Removes the last run's pods, and what their agents held in the cache.
[[nodiscard]] Result<> clear_last_run(const std::string& data_dir);

}  // namespace dynamod::cli
