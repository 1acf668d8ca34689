// The input of choose(): a Demand describes the request, and a Candidate describes one worker's
// load, cached data and health as they apply to that request.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/system/clock.h"
#include "protocol/placement/slots.h"
#include "protocol/placement/speeds.h"

namespace dynamod::gateway {

// An id is reused once its worker is removed and its last route has finished.
using WorkerId = std::size_t;

struct Demand {
  // Ties go to the first worker in this key's rendezvous order, or with 0 to the first from `turn`.
  std::uint64_t key = 0;
  // No copy is added once the version has this many. It is 0 if requests may not cause loads.
  std::uint32_t copies_max = UINT32_MAX;
  bool needs_batch_slot = true;  // false for the base model
  WorkerId turn = 0;
  std::uint64_t prompt_bytes = 0;
  SteadyTime now = {};
};

// kUnusable is connected but not ready. kLeaving is draining or terminating, and can still answer.
enum class Availability : std::uint8_t { kDisconnected, kUnusable, kLeaving, kAvailable };

// The counts include the requests that this gateway has sent and the worker has not yet reported.
struct WorkerLoad {
  [[nodiscard]] bool is_usable() const { return availability >= Availability::kLeaving; }

  [[nodiscard]] bool is_available() const { return availability == Availability::kAvailable; }

  // Counts the requests that wait for their turn, and those that its agent has yet to report.
  [[nodiscard]] std::uint32_t waiting() const { return requests - std::min(started, requests); }

  [[nodiscard]] bool can_load() const {
    return is_available() && (slots.host == 0 || kept_adapters < slots.host);
  }

  std::uint64_t key = 0;  // rendezvous_key() of the pod's UID
  placement::Slots slots = {};
  std::uint32_t requests = 0;         // Counts the requests that are in flight or wait for a load.
  std::uint32_t active_adapters = 0;  // distinct adapters among those requests
  std::uint32_t kept_adapters = 0;    // host slots that demand cannot have
  Availability availability = Availability::kAvailable;
  SteadyTime queue_end = {};    // when its queued prefills and loads should be over
  SteadyTime copies_from = {};  // it gets no background copy before this time
  placement::Speeds speeds = placement::kDefaultSpeeds;  // no member is 0
  // At its last report, this many requests were not waiting for their turn, and the oldest that was
  // had begun to wait at this time. An agent that reports no queue leaves both at their defaults.
  std::uint32_t started = 0;
  SteadyTime waiting_since = SteadyTime::max();
  bool is_suspect = false;   // Its agent suspects a stall.
  bool is_stopping = false;  // It drains or terminates, whether or not it still takes requests.
};

// How far the requested version is from answering on a worker. The base model is always kLoaded.
enum class Presence : std::uint8_t { kAbsent, kOnDisk, kDownloading, kLoading, kLoaded };

// Describes what a worker already has that makes this request cheaper there.
struct Affinity {
  Presence presence = Presence::kAbsent;
  std::uint32_t requests = 0;      // Counts the requests that use its copy.
  std::uint32_t cached_bytes = 0;  // Its prefix cache has this much of the prompt.
  Duration bonus = {};             // it is taken off the cost
};

// Ranks workers by health, best first. A request goes to a worker only if none of a better standing
// can serve it. So the last worker that can serve a model always gets its requests.
enum class Standing : std::uint8_t {
  kGood,
  kAvoided,   // it is busy, or its failures await their verdicts
  kNoLoads,   // It should get no new copy, because it is busy or its loads fail.
  kExcluded,  // it is ejected, or this model fails on it
  // Its agent suspects a stall. This ranks last, because an error is better than a hung request.
  kSuspect,
};

struct Health {
  Standing serving = Standing::kGood;
  Standing loading = Standing::kGood;
  bool is_busy = false;
  bool is_trial_due = false;  // one of its breakers is half-open
};

struct HeldVersion;

// A span of candidates is indexed by WorkerId. A holder has the version, or is getting it.
struct Candidate {
  [[nodiscard]] bool is_holder() const { return affinity.presence >= Presence::kDownloading; }

  [[nodiscard]] bool is_loaded() const { return affinity.presence == Presence::kLoaded; }

  WorkerLoad load = {};
  Affinity affinity = {};
  Health health = {};
  bool is_excluded = false;  // This request may not use it, or has tried it already.
  bool is_full = false;      // a new copy would evict another
  // It is set for a holder of an adapter. The choice does not read it.
  HeldVersion* held = nullptr;
};

}  // namespace dynamod::gateway
