#include "adapter/cache/disk_space.h"

#include <algorithm>
#include <cerrno>

#include <fmt/format.h>
#include <sys/statvfs.h>

#include "adapter/cache/disk.h"
#include "base/text/size.h"

namespace dynamod::adapter {

namespace {

constexpr std::uint64_t kReserveBytesMax = std::uint64_t{256} << 20;
constexpr std::uint64_t kReserveDivisor = 20;

// An update waits for such files by itself, but a request or a trial load does not.
std::string wait_advice(const NoRoom& state) {
  if (state.held_bytes < state.wanted_bytes) return "";
  return ". If adapters were just replaced or unloaded, it may be enough to try again in a minute";
}

std::string limit_text(const NoRoom& state) {
  const std::uint64_t reserve = reserve_of(state.disk);
  const bool fits_volume =
      state.wanted_bytes + reserve <= state.disk.free_bytes + state.removable_bytes;
  const std::string start = fmt::format("{} more do not fit into the cache {}",
                                        size_text(state.wanted_bytes), state.root);
  if (state.only_copy_bytes != 0) {
    const bool is_limited = state.limit_bytes != 0 && fits_volume;
    return fmt::format(
        "{}: {} of it are the only copies of serving versions{}. {}, or delete "
        "adapters",
        start, size_text(state.only_copy_bytes),
        state.held_bytes == 0 ? "" : ", and engines hold " + size_text(state.held_bytes),
        is_limited ? "Raise DYNAMOD_CACHE_SIZE from " + size_text(state.limit_bytes)
                   : "Free some disk space");
  }
  if (state.limit_bytes != 0 && fits_volume) {
    return fmt::format(
        "{} (limit: {}): engines hold {} of it. Raise --cache-size, or unload adapters", start,
        size_text(state.limit_bytes), size_text(state.held_bytes));
  }
  return fmt::format(
      "{}: its volume has {} free, of which {} are kept free as a reserve, and engines hold {}. "
      "Use "
      "a larger volume, or unload adapters",
      start, size_text(state.disk.free_bytes), size_text(reserve), size_text(state.held_bytes));
}

}  // namespace

Result<DiskSpace> disk_space(const std::string& path) {
  struct statvfs disk{};
  if (::statvfs(path.c_str(), &disk) != 0) return disk_error("read", path, errno);
  return DiskSpace{.size_bytes = disk.f_blocks * disk.f_frsize,
                   .free_bytes = disk.f_bavail * disk.f_frsize};
}

std::uint64_t reserve_of(const DiskSpace& disk) {
  return std::min(kReserveBytesMax, disk.size_bytes / kReserveDivisor);
}

std::uint64_t free_target_of(const DiskSpace& disk, unsigned percent) {
  return std::max(reserve_of(disk), disk.size_bytes / 100 * percent);
}

std::string no_room_text(const NoRoom& state) {
  return limit_text(state) + wait_advice(state);
}

}  // namespace dynamod::adapter
