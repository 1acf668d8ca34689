#include "adapter/download/part_layout.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "adapter/sources/source.h"

namespace dynamod::adapter {

namespace {

// These define what the notes on a disk mean. Other values need another name for the notes' file.
constexpr std::uint64_t kGrowingPartsMax = 16;
constexpr std::uint64_t kGrowingPartMeanBytesMin = std::uint64_t{2} << 20U;
constexpr std::uint64_t kGrowingPartStepBytes = std::uint64_t{256} << 10U;

std::vector<ByteRange> equal_parts(std::uint64_t size, std::uint64_t each) {
  std::vector<ByteRange> parts;
  for (std::uint64_t begin = 0; begin < size; begin += each)
    parts.push_back({begin, std::min(begin + each, size)});
  return parts;
}

// The last part is about twice as long as the first.
std::vector<ByteRange> growing_parts(std::uint64_t size, std::uint64_t count) {
  const auto weight_of_first = [count](std::uint64_t n) { return n * ((2 * count) + n - 1); };
  std::vector<ByteRange> parts;
  for (std::uint64_t n = 1; n <= count; ++n) {
    const std::uint64_t end = size * weight_of_first(n) / weight_of_first(count);
    parts.push_back({parts.empty() ? 0 : parts.back().end,
                     n == count ? size : end - (end % kGrowingPartStepBytes)});
  }
  return parts;
}

}  // namespace

std::vector<ByteRange> lay_out_parts(const PartFacts& facts) {
  std::vector<ByteRange> equal = equal_parts(facts.file_bytes, facts.part_bytes);
  const std::uint64_t count =
      std::min(facts.file_bytes / kGrowingPartMeanBytesMin, kGrowingPartsMax);
  if (count <= equal.size() || facts.noted_parts == equal.size()) return equal;
  if (facts.noted_parts != count && facts.streams < count) return equal;
  return growing_parts(facts.file_bytes, count);
}

}  // namespace dynamod::adapter
