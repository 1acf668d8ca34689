// How many cores and how much memory this process may use.
#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "base/system/files.h"

namespace dynamod::base {

// The number of CPUs in the affinity mask, or the cgroup's quota if that is lower. At least 1.
[[nodiscard]] unsigned usable_cores(const Files& files);

// The lowest CPU quota of the process's cgroup (v1 or v2) and its ancestors, rounded up to whole
// cores. Returns nothing if there is no quota or it cannot be read.
[[nodiscard]] std::optional<unsigned> cgroup_cores(const Files& files);

// Returns the cgroup's memory limit in bytes, if there is one.
[[nodiscard]] std::optional<std::uint64_t> cgroup_memory(const Files& files);

// Returns the kernel's MemAvailable in bytes, which is the whole machine's also in a container.
[[nodiscard]] Result<std::uint64_t> machine_memory_available(const Files& files);

}  // namespace dynamod::base
