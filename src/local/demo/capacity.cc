// The demo's requirements, and where Linux states what a process may use.
#include "local/demo/capacity.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <sstream>

#include <fmt/format.h>

#include "base/system/cores.h"

namespace dynamod::local {

namespace {

constexpr std::uint64_t kGigabyte = 1'000'000'000;
// Peaks of the whole demo on CPUs, with a margin.
constexpr std::uint64_t kOneWorkerBytes = 5 * kGigabyte;
constexpr std::uint64_t kTwoWorkersBytes = 8 * kGigabyte;
constexpr std::uint64_t kDiskMarginBytes = kGigabyte / 2;  // bytecode, logs, the data directory

std::string gigabytes(std::uint64_t bytes) {
  return fmt::format("{:.1f} GB", static_cast<double>(bytes) / kGigabyte);
}

std::optional<std::uint64_t> leading_number(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(' ')));
  std::uint64_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec == std::errc() ? std::optional(number) : std::nullopt;
}

// `entry` is a line of /proc/self/cgroup: "0::/path" in v2, "4:memory:/path" in v1.
std::uint64_t cgroup_limit(const Files& files, const std::string& entry) {
  const bool is_v2 = entry.starts_with("0::");
  std::uint64_t lowest = UINT64_MAX;
  if (!is_v2 && !entry.contains(":memory:")) return lowest;
  std::string path = entry.substr(entry.find(':', entry.find(':') + 1) + 1);
  for (;;) {
    const auto text =
        files.read(is_v2 ? fmt::format("/sys/fs/cgroup{}/memory.max", path)
                         : fmt::format("/sys/fs/cgroup/memory{}/memory.limit_in_bytes", path));
    lowest = std::min(lowest, leading_number(text.value_or("")).value_or(UINT64_MAX));
    if (!path.contains('/')) return lowest;
    path.erase(path.rfind('/'));
  }
}

}  // namespace

Result<int> plan_workers(const Capacity& capacity) {
  if (capacity.memory_bytes < kOneWorkerBytes) {
    return fail(Error::Kind::kUnavailable,
                fmt::format("one vLLM worker needs {} of memory, and {} are available",
                            gigabytes(kOneWorkerBytes), gigabytes(capacity.memory_bytes)));
  }
  return capacity.memory_bytes < kTwoWorkersBytes || capacity.gpus == 1 ? 1 : 2;
}

Result<> check_disk(const DiskNeed& need) {
  if (need.needed_bytes == 0 || need.free_bytes >= need.needed_bytes + kDiskMarginBytes) return {};
  return fail(Error::Kind::kUnavailable,
              fmt::format("the downloads need {} on the disk of {}, and {} are free: make room, or "
                          "choose another disk (DYNAMOD_RUNTIME_DIR, HF_HUB_CACHE)",
                          gigabytes(need.needed_bytes + kDiskMarginBytes), need.directory,
                          gigabytes(need.free_bytes)));
}

Result<std::uint64_t> available_memory(const Files& files) {
  TRY(std::uint64_t available, base::machine_memory_available(files));
  std::istringstream entries(files.read("/proc/self/cgroup").value_or(""));
  for (std::string entry; std::getline(entries, entry);)
    available = std::min(available, cgroup_limit(files, entry));
  return available;
}

}  // namespace dynamod::local
