// Each member of Speeds is treated alike, and by itself.
#include "protocol/placement/speeds.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

namespace dynamod::placement {

namespace {

// A fraction. Values that differ by no more than this factor count as equal.
struct Factor {
  std::uint32_t above;
  std::uint32_t below;
};

constexpr Factor kPrefillNoise{3, 2};
// These times mostly show which adapters a worker happened to get, and their sizes differ widely.
constexpr Factor kLoadNoise{5, 1};

template <class T, class IsFaster>
T median_of(std::span<const Speeds> reported, T Speeds::* member, T otherwise, IsFaster is_faster) {
  std::vector<T> values;
  for (const Speeds& one : reported) {
    if (one.*member != T{}) values.push_back(one.*member);
  }
  if (values.empty()) return otherwise;
  const auto middle = values.begin() + static_cast<std::ptrdiff_t>((values.size() - 1) / 2);
  std::ranges::nth_element(values, middle, is_faster);
  return *middle;
}

template <class T>
T unless_near(T reported, T median, Factor factor) {
  const bool is_near = factor.below * reported <= factor.above * median &&
                       factor.below * median <= factor.above * reported;
  return reported == T{} || is_near ? median : reported;
}

}  // namespace

Speeds median_speeds(std::span<const Speeds> reported, const Speeds& otherwise) {
  return {median_of(reported, &Speeds::prefill_bytes_per_second, otherwise.prefill_bytes_per_second,
                    std::greater()),
          median_of(reported, &Speeds::load, otherwise.load, std::less()),
          median_of(reported, &Speeds::download, otherwise.download, std::less())};
}

Speeds effective_speeds(const Speeds& reported, const Speeds& median) {
  return {unless_near(reported.prefill_bytes_per_second, median.prefill_bytes_per_second,
                      kPrefillNoise),
          unless_near(reported.load, median.load, kLoadNoise),
          unless_near(reported.download, median.download, kLoadNoise)};
}

}  // namespace dynamod::placement
