// A quarter of the memory is left for the allocator, idle connections and the kernel's buffers.
#include "http/body/memory_limits.h"

#include <algorithm>

namespace dynamod::http {

namespace {

// These are reserved for the rest of the process: its code, its catalogue, downloads and watches.
constexpr std::uint64_t kOtherBytes = std::uint64_t{64} << 20;
constexpr std::uint64_t kOtherFiles = 256;
// One connection more for each of this many requests.
constexpr std::uint64_t kRequestsPerSpare = 8;

}  // namespace

MemoryLimits memory_limits(const ProcessLimits& process, std::size_t body_bytes,
                           std::size_t request_bytes) {
  const std::uint64_t quarter = process.memory_bytes / 4;
  const std::uint64_t total = (3 * quarter) - std::min(kOtherBytes, 2 * quarter);
  // A request has a connection on each side.
  const std::uint64_t files = process.open_files - std::min(kOtherFiles, process.open_files / 2);
  const std::uint64_t groups = std::max<std::uint64_t>(
      1, std::min(total / request_bytes / kRequestsPerSpare, files / (2 * kRequestsPerSpare + 1)));
  return {.total_bytes = total,
          .body_bytes = body_bytes,
          .request_bytes = request_bytes,
          .requests = groups * kRequestsPerSpare,
          .connections = groups * (kRequestsPerSpare + 1)};
}

}  // namespace dynamod::http
