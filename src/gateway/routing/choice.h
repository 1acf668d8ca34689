// Chooses the worker for a request: among those of the best standing, the one with the least cost,
// in seconds. The functions are pure, and linear in the number of workers.
//
// A request's own work weighs more than the queued work, because it also delays the requests after
// it. So a worker with a conversation's history in its cache and 1 s of queued work beats an idle
// one that would prefill that history for 0.5 s. All gateway replicas break ties in the same way.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "gateway/routing/candidate.h"
#include "gateway/routing/fleet_health.h"

namespace dynamod::gateway {

// An adapter that fails on this many workers gets no further copy until another one answers it.
// Otherwise retries would load a bad adapter on the whole fleet.
inline constexpr std::uint32_t kFailingCopiesMax = 6;

// Restricts an attempt, mostly because of the request's earlier ones.
struct Preferences {
  Standing worst = Standing::kSuspect;
  Caution caution = Caution::kNormal;
  bool prefers_files = false;  // a new copy goes to a worker that has had the adapter, if any has
  // The caller can end the wait for a download that fails or is slow, and choose again without it.
  bool takes_detours = false;
};

struct Choice {
  WorkerId worker = 0;
  bool adds_copy = false;
  // Another worker, which should load the version without a request waiting for it.
  std::optional<WorkerId> background_copy = std::nullopt;
  // The request waits for a download, although another worker has loaded the version.
  bool is_detour = false;

  friend bool operator==(const Choice&, const Choice&) = default;
};

// Returns how long the request would occupy the engine: its prefill, and a load that it causes.
[[nodiscard]] Duration work_of(const Candidate& worker, const Demand& demand);

// Returns the cost of sending the request to this worker, in seconds:
//   download, unless on its disk + queued work + 4 x work_of()
//     + 0.015 x requests in flight - Affinity::bonus
//     + 3 x (1 / free batch slots - 1 / all batch slots), if its adapter must take one
//     + 3 if none is free, and 0.3 for each adapter that lacks one, including its own
[[nodiscard]] double cost_of(const Candidate& worker, const Demand& demand);

// Returns the cheapest available worker that holds the version or may load it, except that:
//   - A loaded copy whose breaker is half-open comes first, and then each standing in turn.
//   - A request waits for a download only if no worker has loaded the version, and starts one only
//     if none is loading it. So a burst causes one download. But if no loaded copy can get a batch
//     slot, the cost decides whether the request takes a detour through a download.
//   - A further copy also costs half of its load for each request that it would stall. On a full
//     worker it also costs the load that brings the evicted adapter back.
//   - If a worker without the files would have been cheaper, that one gets a background copy. For
//     this, the requests on a hot adapter's holder share the cost of the copy.
//   - A leaving holder serves while its replacement loads, but not instead of starting one.
// Returns nothing if no worker is eligible.
[[nodiscard]] std::optional<Choice> choose(std::span<const Candidate> workers, const Demand& demand,
                                           const Preferences& preferences = {});

}  // namespace dynamod::gateway
