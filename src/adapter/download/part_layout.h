// Divides a file into the parts in which it is fetched. Pure.
//
// A store limits the rate of each connection, so a file of a few parts arrives sooner in more of
// them. But each part costs a request, so that pays only if all of them run at once. Such parts
// grow along the file, so that they end in order, and the hash does not have to wait for the last.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "adapter/sources/source.h"

namespace dynamod::adapter {

struct PartFacts {
  std::uint64_t file_bytes = 0;
  std::uint64_t part_bytes = 0;  // The parts of a long file have this size.
  std::size_t streams = 0;       // This many can start now.
  std::size_t noted_parts = 0;   // An earlier download of the file has left notes on this many.
};

// A file has at most two layouts, and their numbers of parts differ. So the number of notes shows
// which one an earlier download had, and that one is kept.
[[nodiscard]] std::vector<ByteRange> lay_out_parts(const PartFacts& facts);

}  // namespace dynamod::adapter
