// The affinity mask, and limits from /sys/fs/cgroup.
#include "base/system/cores.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <sstream>
#include <string>
#include <thread>

#include <sched.h>

namespace dynamod::base {

namespace {

constexpr std::string_view kCgroupRoot = "/sys/fs/cgroup";

// Version 2 has "QUOTA PERIOD" in one file, and "max" for no quota. Version 1 has two files and -1.
std::optional<unsigned> quota_in(const Files& files, const std::string& directory) {
  const auto text = [&](const char* name) { return files.read(directory + name).value_or(""); };
  std::istringstream numbers(text("/cpu.max") + text("/cpu.cfs_quota_us") + " " +
                             text("/cpu.cfs_period_us"));
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (!(numbers >> quota >> period) || quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<unsigned>(
      std::min<std::int64_t>((quota - 1) / period + 1, std::numeric_limits<unsigned>::max()));
}

// Version 2 has "max" for no limit, and version 1 a huge number.
std::optional<std::uint64_t> memory_limit_in(const Files& files, const std::string& directory) {
  constexpr std::uint64_t kUnlimitedMin = std::uint64_t{1} << 60;
  std::istringstream number(files.read(directory + "/memory.max").value_or("") +
                            files.read(directory + "/memory.limit_in_bytes").value_or(""));
  std::uint64_t bytes = 0;
  if (!(number >> bytes) || bytes == 0 || bytes >= kUnlimitedMin) return std::nullopt;
  return bytes;
}

// Each line is "ID:CONTROLLERS:PATH". A container without a cgroup namespace sees the host's path
// there, but its own group at the root of the mount, so the walk goes all the way up.
template <class Number>
std::optional<Number> lowest_limit(const Files& files, const std::string& controller,
                                   std::optional<Number> (*read)(const Files&,
                                                                 const std::string&)) {
  std::optional<Number> lowest;
  std::istringstream lines(files.read("/proc/self/cgroup").value_or(""));
  std::string id;
  std::string controllers;
  std::string path;
  while (std::getline(lines, id, ':') && std::getline(lines, controllers, ':') &&
         std::getline(lines, path)) {
    if (!controllers.empty() && !("," + controllers + ",").contains("," + controller + ","))
      continue;
    const std::string mount =
        std::string(kCgroupRoot) + (controllers.empty() ? "" : "/" + controller);
    if (path == "/") path.clear();
    for (;; path.resize(path.rfind('/'))) {
      const std::optional<Number> limit = read(files, mount + path);
      if (limit && (!lowest || *limit < *lowest)) lowest = limit;
      if (!path.contains('/')) break;
    }
  }
  return lowest;
}

}  // namespace

std::optional<unsigned> cgroup_cores(const Files& files) {
  return lowest_limit(files, "cpu", quota_in);
}

std::optional<std::uint64_t> cgroup_memory(const Files& files) {
  return lowest_limit(files, "memory", memory_limit_in);
}

unsigned usable_cores(const Files& files) {
  cpu_set_t mask;
  const unsigned allowed = ::sched_getaffinity(0, sizeof mask, &mask) == 0
                               ? static_cast<unsigned>(CPU_COUNT(&mask))
                               : std::thread::hardware_concurrency();
  return std::max(1U, std::min(allowed, cgroup_cores(files).value_or(allowed)));
}

Result<std::uint64_t> machine_memory_available(const Files& files) {
  constexpr std::string_view kField = "MemAvailable:";
  TRY(const std::string meminfo, files.read("/proc/meminfo"));
  const std::size_t field = meminfo.find(kField);
  std::istringstream number(field == std::string::npos ? ""
                                                       : meminfo.substr(field + kField.size()));
  std::uint64_t kibibytes = 0;
  if (!(number >> kibibytes))
    return fail(Error::Kind::kUnavailable, "/proc/meminfo has no MemAvailable");
  return kibibytes * 1024;
}

}  // namespace dynamod::base
