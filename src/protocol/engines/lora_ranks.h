// The values that vLLM accepts for --max-lora-rank.
#pragma once

#include <algorithm>
#include <array>

namespace dynamod::engines {

inline constexpr std::array kRankLimits = {1U, 8U, 16U, 32U, 64U, 128U, 256U, 320U, 512U};

// Returns the smallest limit that admits the rank, or the rank itself if none does.
[[nodiscard]] constexpr unsigned smallest_rank_limit(unsigned rank) {
  return rank > kRankLimits.back() ? rank : *std::ranges::lower_bound(kRankLimits, rank);
}

}  // namespace dynamod::engines
