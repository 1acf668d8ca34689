// Which worker gets a request: the one with the least cost, in seconds. Pure, and linear in the
// number of workers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "base/system/clock.h"
#include "protocol/placement/slots.h"
#include "protocol/placement/speeds.h"

namespace dynamod::placement {

// A worker as one gateway sees it. The counts include the requests that this gateway has sent and
// the worker has not yet reported.
struct WorkerLoad {
  std::uint64_t key = 0;  // rendezvous_key() of the pod's UID
  Slots slots = {};
  std::uint32_t requests = 0;         // in flight, or waiting for a load
  std::uint32_t active_adapters = 0;  // distinct adapters among those requests
  std::uint32_t kept_adapters = 0;    // host slots that demand cannot have
  bool is_available = true;           // false: not ready, or already tried for this request
  bool takes_loads = true;            // false: terminating, or unable to load on demand
  SteadyTime queue_end = {};          // when its queued prefills and loads should be over
  SteadyTime copies_from = {};        // it gets no background copy before this time
  Speeds speeds = kDefaultSpeeds;     // no member is 0
};

// How far the requested version is from answering on a worker. The base model is always kLoaded.
enum class Presence : std::uint8_t { kAbsent, kOnDisk, kDownloading, kLoading, kLoaded };

// What one worker has for one request.
struct Affinity {
  Presence presence = Presence::kAbsent;
  std::uint32_t requests = 0;      // for its copy
  std::uint32_t cached_bytes = 0;  // at the start of the prompt
  Duration bonus = {};             // it is taken off the cost
};

struct Demand {
  // Ties go to the first worker in this key's rendezvous order, or with 0 to the first from `turn`.
  std::uint64_t key = 0;
  // No copy is added at this number. 0 for a model that is not OnDemand.
  std::uint32_t copies_max = UINT32_MAX;
  bool needs_batch_slot = true;  // false for the base model
  std::size_t turn = 0;
  std::uint64_t prompt_bytes = 0;
  SteadyTime now = {};
};

struct Choice {
  std::size_t worker = 0;
  bool adds_copy = false;
  // Another worker, which should load the version without a request waiting for it.
  std::optional<std::size_t> background_copy = std::nullopt;

  friend bool operator==(const Choice&, const Choice&) = default;
};

// The time for which the request would occupy the engine: its prefill, and a load that it causes.
[[nodiscard]] Duration work_of(const WorkerLoad& worker, const Affinity& affinity,
                               const Demand& demand);

//   download, unless on its disk + queued work + 4 x work_of()
//     + 0.03 x requests in flight + 2 x batch slots lacking - bonus
[[nodiscard]] double cost_of(const WorkerLoad& worker, const Affinity& affinity,
                             const Demand& demand);

// The cheapest available worker that holds the version or may load it, except that:
//   - A request waits for a download only if no worker has loaded the version, and starts one only
//     if none is loading it. So a burst causes one download.
//   - A further copy also costs half of its load for each request that it would stall.
//   - Each request beyond 6, and beyond 1.1 x the mean + 1, adds 0.1 to its worker's cost.
//   - If a worker without the files would have been cheaper, or all holders are much busier than
//     another worker, that one gets a background copy. For this, the requests on a hot adapter's
//     holder share the cost of the copy.
// `affinities` is parallel to `workers`. Returns nothing if no worker is eligible.
[[nodiscard]] std::optional<Choice> choose_worker(std::span<const WorkerLoad> workers,
                                                  std::span<const Affinity> affinities,
                                                  const Demand& demand);

}  // namespace dynamod::placement
