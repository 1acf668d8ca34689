// Logs in a cache which content a revision got from a load that named no digest. If the agent ends
// before the operator's next list, the next agent of that cache reports the load. Blocking.
#pragma once

#include <string>
#include <vector>

#include "protocol/placement/version.h"

namespace dynamod::agent {

// `root` is the cache's directory. The log is not synced, and a failed write is ignored.
void log_first_load(const std::string& root, const placement::Version& version);

// Returns the recent loads of models whose record lacks the operator's names, oldest first.
[[nodiscard]] std::vector<placement::Version> unreported_first_loads(const std::string& root);

}  // namespace dynamod::agent
