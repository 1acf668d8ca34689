// Every process that this one has started, however far removed: for a subreaper nothing escapes.
#pragma once

#include <vector>

#include <sys/types.h>

namespace dynamod::shim {

// Without `spared`, children of ours, and what descends from them.
[[nodiscard]] std::vector<pid_t> descendants(const std::vector<pid_t>& spared = {});

// Kills and reaps them until none is left, those included that are born meanwhile. `reaped` hears
// of each child of ours and its wait status.
void end_descendants(void (*reaped)(void* context, pid_t pid, int status), void* context);

}  // namespace dynamod::shim
