// The lowest --max-lora-rank with which every engine accepts an adapter.
#pragma once

#include <algorithm>

#include "adapter/verify/judge.h"

namespace dynamod::adapter {

// Engines compare the config's ranks with their limit, also if all tensors are smaller.
[[nodiscard]] inline unsigned needed_rank(const AdapterReport& report) {
  return std::max({report.rank, report.config.rank, report.config.pattern_rank_max});
}

}  // namespace dynamod::adapter
