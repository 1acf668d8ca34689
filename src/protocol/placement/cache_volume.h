// What injection and the agent agree on about the volume of the agent's cache.
#pragma once

#include <cstdint>
#include <string_view>

namespace dynamod::placement {

// The group of the image's user. It may write a cache that pods of several users share.
inline constexpr std::uint32_t kSharedCacheGroup = 65532;
// Names the directory that `dynamod cache ls` prepares for that group.
inline constexpr std::string_view kShareCacheVariable = "DYNAMOD_CACHE_SHARE";

// The size for a cache whose pod is evicted at `limit_bytes`. The rest is for the cache's own
// records and the container's log.
[[nodiscard]] constexpr std::uint64_t cache_size_within(std::uint64_t limit_bytes) {
  return limit_bytes - limit_bytes / 10;
}

}  // namespace dynamod::placement
