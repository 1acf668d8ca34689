// Calls on file descriptors that glibc 2.28, the oldest that the program supports, does not have.
#pragma once

#include <vector>

#include <sys/types.h>

#include "base/system/unique_fd.h"

namespace dynamod::base {

// Returns a descriptor that becomes readable when the process ends. On failure it is not valid,
// and errno has the cause.
UniqueFd open_pidfd(pid_t pid);

// Returns the open descriptors of this process, or none if /proc is not mounted.
std::vector<int> open_descriptors();

// Closes the descriptors from `first` to `last`, inclusive. Before Linux 5.9 it allocates memory.
void close_descriptors(unsigned first, unsigned last);

}  // namespace dynamod::base
