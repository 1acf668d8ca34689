// How fast a worker prefills, loads and downloads, and how the reports of a fleet are combined.
#pragma once

#include <chrono>
#include <cstdint>
#include <span>

#include "base/result.h"

namespace dynamod::placement {

// 0 means not measured.
struct Speeds {
  std::uint64_t prefill_bytes_per_second = 0;
  Duration load = {};  // A load from the disk into the engine takes this long.
  Duration download = {};

  friend bool operator==(const Speeds&, const Speeds&) = default;
};

// Until a worker has measured them: about those of an 8B model on one GPU, with small adapters.
inline constexpr Speeds kDefaultSpeeds{.prefill_bytes_per_second = 64'000,
                                       .load = std::chrono::milliseconds(200),
                                       .download = std::chrono::milliseconds(500)};

// Returns for each member the median of the workers that have measured it, or else the value in
// `otherwise`. If there are two middle values, it takes the faster.
[[nodiscard]] Speeds median_speeds(std::span<const Speeds> reported, const Speeds& otherwise);

// For each member, the reported value if it is clearly different from the median, and else the
// median. Equal workers thus have equal costs, despite the noise of their measurements.
[[nodiscard]] Speeds effective_speeds(const Speeds& reported, const Speeds& median);

// `speeds` has a prefill rate.
[[nodiscard]] inline Duration prefill_time(std::uint64_t bytes, const Speeds& speeds) {
  constexpr double kNanosecondsMax = 1e14;  // a day, so that sums cannot overflow
  const double nanoseconds =
      1e9 * static_cast<double>(bytes) / static_cast<double>(speeds.prefill_bytes_per_second);
  return Duration(
      static_cast<Duration::rep>(nanoseconds < kNanosecondsMax ? nanoseconds : kNanosecondsMax));
}

}  // namespace dynamod::placement
