// Where a worker takes each file that it lacks. Pure.
//
// A file comes from a peer that has verified it. If there is none, one worker reads it from the
// source, and the others wait for that worker. So a cold fleet costs the source one download.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/weights/orders.h"

namespace dynamod::weights {

// A worker is assigned at most this much at a time, so that workers that start later share the
// reading. Both last longer than the time between two orders.
inline constexpr std::uint64_t kClaimedBytesMax = std::uint64_t{4} << 30;
inline constexpr std::size_t kClaimedFilesMin = 6;

// Another worker that can exchange files with this one.
struct Peer {
  std::string_view address;
  std::string_view files;  // as in Report, with the claims of an order that is on its way
};

// `report` is the worker's own, and `seed` spreads different workers over the peers.
[[nodiscard]] Origins assign_files(const Report& report, std::span<const Peer> peers,
                                   std::uint64_t seed);

// The addresses of a few peers that have every file.
[[nodiscard]] std::vector<std::string> choose_holders(const Report& report,
                                                      std::span<const Peer> peers,
                                                      std::uint64_t seed);

// Marks in `files` what `origins` assign to the source.
void note_claims(const Origins& origins, std::string& files);

}  // namespace dynamod::weights
