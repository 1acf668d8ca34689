// Decides when a load on demand may begin. The others wait in line, where they take no bandwidth
// and no room in the cache, and cost nothing if their requests move to another worker. Pure.
#pragma once

#include <cstddef>

namespace dynamod::agent {

// Downloads share the network, so with more of them each would only finish later.
inline constexpr std::size_t kDemandDownloadsMax = 8;
// This many loads keep the engine supplied. Those that wait for a slot pin their files meanwhile.
inline constexpr std::size_t kActiveLoadsMax = 24;
// Limits the loads that have begun, including those whose source does not answer.
inline constexpr std::size_t kDemandLoadsMax = 128;
// A tenant with fewer loads than kSmallTenantLoadsMax passes the line, and may use this many more.
inline constexpr std::size_t kDemandLoadsReserve = 64;
inline constexpr std::size_t kSmallTenantLoadsMax = 4;

// Counts the loads that have begun. A download that gets no bytes is neither active nor a download,
// so that a source that hangs does not hold up the others.
struct LoadCounts {
  std::size_t begun = 0;
  std::size_t active = 0;
  std::size_t downloads = 0;
  bool is_disk_full = false;  // A download has found no room, and no load has ended since.
};

struct NextLoad {
  bool can_wait = true;  // It is false if a wait in line would use up its caller's hold.
  bool needs_download = true;
  bool is_of_small_tenant = false;
};

[[nodiscard]] bool may_begin_load(const NextLoad& next, const LoadCounts& counts);

}  // namespace dynamod::agent
