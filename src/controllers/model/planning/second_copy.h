// Decides which worker stores another copy of a version, and which stopping pods wait for it. Pure.
//
// A source can be overwritten or deleted without notice, and a worker's cache then has the only
// copy. So each serving version that some worker has is put on a second worker's disk, where it
// takes no slot. A version that no worker has read is left alone. A terminating pod is kept until
// a worker that stays has been seen to have its files, if there is one that can take them.
//
// The operator knows only of the copies that it has seen loaded or has asked for, and a cache may
// have evicted those. It therefore probes the caches of a terminating worker and of the known
// holders. If a version may be lost, it probes all, which also finds files on lasting volumes.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "controllers/model/state/world.h"
#include "protocol/placement/retention.h"

namespace dynamod::controllers::model {

inline constexpr std::size_t kDiskCopiesWanted = 2;
// After this many failed calls for a version, a pod waits only for workers that are still to come.
inline constexpr unsigned kHandoverAttempts = 3;
// A pod without an address may be waiting for a volume of the terminating one. That one still
// takes requests for this long, so the wait causes no outage.
inline constexpr Duration kDoubtfulHeirWait = std::chrono::minutes(2);
// Only the pod's grace period ends this wait.
inline constexpr Duration kHeirWait = std::chrono::hours(24);

// Sets of workers in this file hold their pods' UIDs.
struct ProtectedVersion {
  ModelVersion version = {};  // It has a URI and a digest.
  // With 1, the files are only passed on when their last holder leaves.
  std::size_t copies = kDiskCopiesWanted;
  std::set<Text> loaded = {};    // These are a few of the workers that have it in their engines.
  std::set<Text> assigned = {};  // These few are to keep it there, and have not failed to.
  bool may_be_lost = false;      // A load has failed, or the source is known to lack it.
  bool is_idling = false;        // Its workers stop for lack of requests, so none is replaced.
};

// Returns the accepted version, the canary and the previous version, except for those that agents
// may not read now. The previous one is looked for under the accepted version's URI, because only
// then has it been overwritten. It needs no second copy, and nor does a model that is not active.
[[nodiscard]] std::vector<ProtectedVersion> versions_to_protect(
    const ModelWorld& world, const std::optional<placement::NamedDigests>& named);

// What the operator has learned of one version's files.
struct KnownDisks {
  std::set<Text> holders = {};
  std::set<Text> probed = {};  // These have answered since the present search began.
  unsigned failures = 0;       // Each failed call moves the copy on to another worker.
};

// The pointers refer into the workers. There is no target while there are probes.
struct SecondCopyPlan {
  std::vector<const WorkerView*> probes = {};
  const WorkerView* target = nullptr;
  // These terminating pods may have the last copy. Each waits for at most `wait` in all.
  std::vector<const WorkerView*> awaited = {};
  Duration wait = Duration::zero();
};

// A worker that is about to stop can pass its files on, but does not count as a holder. One that
// is merely unready does, because its disk outlasts a restart.
[[nodiscard]] bool keeps_its_disk(const WorkerView& worker);

// Returns for how long a terminating pod waits for this worker to take its files.
[[nodiscard]] Duration wait_for_heir(const WorkerView& worker);

// The target is on another node than the holder, if possible.
[[nodiscard]] SecondCopyPlan plan_second_copy(const ProtectedVersion& version,
                                              const KnownDisks& disks,
                                              std::span<const WorkerView> workers);

}  // namespace dynamod::controllers::model
