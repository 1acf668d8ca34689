// `dynamod cache ls|add|verify|gc`: the cache that agents fill.
#pragma once

#include <string>
#include <vector>

#include "cli/adapters/agent_options.h"

namespace dynamod::cli {

struct CacheCommandFlags {
  CacheFlags cache;
  bool all = false;               // of gc
  std::string shared_dir;         // of ls
  std::vector<std::string> uris;  // of add
  std::vector<std::string> instance_caches;  // Without --cache-dir, ls lists those that exist.
  std::string action;             // ls, add, verify or gc
};

void add_cache_command_flags(Command& command, CacheCommandFlags& flags);

// An Error when verify found damage, or when the cache cannot be read.
[[nodiscard]] Result<> run_cache(const CacheCommandFlags& flags, const Env& env);

}  // namespace dynamod::cli
