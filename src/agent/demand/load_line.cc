#include "agent/demand/load_line.h"

namespace dynamod::agent {

bool may_begin_load(const NextLoad& next, const LoadCounts& counts) {
  if (next.can_wait && next.needs_download && counts.is_disk_full) return false;
  if (next.is_of_small_tenant) return counts.begun < kDemandLoadsMax + kDemandLoadsReserve;
  if (counts.begun >= kDemandLoadsMax) return false;
  if (!next.can_wait) return true;
  return counts.active < kActiveLoadsMax &&
         (!next.needs_download || counts.downloads < kDemandDownloadsMax);
}

}  // namespace dynamod::agent
