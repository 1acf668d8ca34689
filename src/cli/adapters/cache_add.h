// `dynamod cache add URI...`: adapters fetched and verified before an engine asks for them.
#pragma once

#include "cli/adapters/cache_command.h"

namespace dynamod::cli {

// Prints a line for each as it is there. An Error when one could not be had; the others are.
[[nodiscard]] Result<> run_cache_add(const CacheCommandFlags& flags, const Env& env);

}  // namespace dynamod::cli
