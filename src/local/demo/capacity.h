// Whether a machine can run the real engine, and with how many workers.
#pragma once

#include <cstdint>
#include <string>

#include "base/system/files.h"

namespace dynamod::local {

// Space that downloads need on one file system.
struct DiskNeed {
  std::string directory = {};
  std::uint64_t needed_bytes = 0;
  std::uint64_t free_bytes = 0;
};

struct Capacity {
  std::uint64_t memory_bytes = 0;  // available
  int gpus = 0;                    // 0 if the engine runs on CPUs
};

// Two, or one if memory or GPUs allow no more. Error kUnavailable says what is missing.
[[nodiscard]] Result<int> plan_workers(const Capacity& capacity);
[[nodiscard]] Result<> check_disk(const DiskNeed& need);

// The kernel's MemAvailable, or the lowest limit of this process's cgroups if that is less.
[[nodiscard]] Result<std::uint64_t> available_memory(const Files& files);

}  // namespace dynamod::local
