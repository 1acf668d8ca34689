// The copies of adapters on a fleet's workers, and which of them may answer a request.
//
// A spare of files that were since overwritten is recognised as outdated only beside a kept copy
// with other files. A gateway that starts while the model has no kept copy may therefore use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <ranges>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/text/text.h"
#include "gateway/routing/candidate.h"
#include "protocol/placement/holdings.h"

namespace dynamod::gateway {

// One worker's copy of a version. A kept copy is one that the operator wants there. Any other is a
// spare, which the agent may evict.
struct HeldCopy {
  WorkerId worker = 0;
  placement::CopyState state = placement::CopyState::kGone;  // kGone: only `own` keeps it here
  bool is_kept = false;
  bool is_canary = false;
  bool is_outdated = false;  // a spare copy from before an overwrite
  // Above 0 for a copy that this gateway asked for and the agent has not reported. It is forgotten
  // after this many more updates without a request.
  std::uint8_t updates_left = 0;
  std::uint32_t reported = 0;  // the agent's count of requests
  std::uint32_t others = 0;    // This many of them come from other gateways and clients.
  std::uint32_t own = 0;
  Text content = {};  // its digest; "" if the agent reports none
};

struct HeldVersion {
  placement::Version version;
  std::string name;
  std::vector<HeldCopy> copies = {};
  SteadyTime changed_at = SteadyTime::min();  // when a copy was last loaded or unloaded
  SteadyTime next_use_report = SteadyTime::min();
  Text content = {};
  SteadyTime copies_from = SteadyTime::min();  // it gets no background copy before this time
};

// Returns the digest of the worker's copy, which must exist.
[[nodiscard]] Text content_on(const HeldVersion& held, WorkerId worker);

// The key is the model's UID.
using HeldVersions = std::unordered_multimap<std::string, HeldVersion>;

// The entries of a multimap that have this key.
template <class Map>
[[nodiscard]] auto entries_of(Map& map, const typename Map::key_type& key) {
  const auto [first, last] = map.equal_range(key);
  return std::ranges::subrange(first, last);
}

enum class Holders : std::uint8_t { kAny, kLoadedOnly };

// Sets the presence, the requests and `held` of each candidate that holds `wanted`, and updates
// `is_outdated`. A canary's copy or an outdated one counts only if `wanted` pins its content. The
// candidates must already have their loads, and say which disks have the files.
void find_holders(HeldVersions& versions, const placement::Version& wanted, Holders holders,
                  std::span<Candidate> workers);

}  // namespace dynamod::gateway
