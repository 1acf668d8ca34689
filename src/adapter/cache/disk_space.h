// The free space of the cache's volume, how much of it the cache leaves alone, and the error for an
// adapter that does not fit.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace dynamod::adapter {

struct DiskSpace {
  std::uint64_t size_bytes = 0;
  std::uint64_t free_bytes = 0;
};

// Returns the size and free space of the volume that holds `path`. It blocks.
[[nodiscard]] Result<DiskSpace> disk_space(const std::string& path);

// Returns how much to keep free for the journal and for other users of the volume: 5 % of it, but
// at most 256 MiB.
[[nodiscard]] std::uint64_t reserve_of(const DiskSpace& disk);

// Returns reserve_of(), or `percent` of the volume if that is more.
[[nodiscard]] std::uint64_t free_target_of(const DiskSpace& disk, unsigned percent);

struct NoRoom {
  std::string root;
  DiskSpace disk;
  std::uint64_t limit_bytes = 0;  // --cache-size; 0 for none
  std::uint64_t wanted_bytes = 0;
  std::uint64_t held_bytes = 0;       // the content that engines use
  std::uint64_t removable_bytes = 0;  // the rest of the cache
  std::uint64_t only_copy_bytes = 0;  // the serving versions that exist nowhere else
};

// Names the limit that applies, the volume or --cache-size, and what raises it.
[[nodiscard]] std::string no_room_text(const NoRoom& state);

}  // namespace dynamod::adapter
