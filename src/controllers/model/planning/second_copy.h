// Decides which worker stores a second copy of a serving version. Pure.
//
// A source can be overwritten or deleted without notice, and a worker's cache then has the only
// copy. So each version that some worker has is put on a second worker's disk, where it takes no
// slot. A version that no worker has read is left alone.
//
// The operator knows only of the copies that it has seen loaded or has asked for. If a version may
// be lost, it therefore probes every agent's cache once, which also finds files on lasting volumes.
// If it knows of no copy, as after its own restart, it probes each worker that is about to leave.
#pragma once

#include <cstddef>
#include <set>
#include <span>
#include <vector>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

inline constexpr std::size_t kDiskCopiesWanted = 2;

// Sets of workers in this file hold their pods' UIDs.
struct ServingVersion {
  ModelVersion version = {};     // It has a URI and a digest.
  std::set<Text> loaded = {};    // These workers have it in their engines.
  std::set<Text> assigned = {};  // These are to keep it there, and have not failed to.
  bool may_be_lost = false;      // A load has failed, or the source is known to lack it.
};

// Returns the accepted version and the canary, except for one that agents may not read now or that
// has enough kept copies. `is_only_copy` says that the source no longer has the model's files.
[[nodiscard]] std::vector<ServingVersion> versions_to_protect(const ModelWorld& world,
                                                              bool is_only_copy);

// What the operator has learned of one version's files.
struct KnownDisks {
  std::set<Text> holders = {};
  std::set<Text> probed = {};
  unsigned failures = 0;  // Each failed call moves the second copy on to another worker.
};

// At most one of the members is set. The pointers refer into the workers.
struct SecondCopyPlan {
  std::vector<const WorkerView*> probes = {};
  const WorkerView* target = nullptr;
};

// A worker that is about to stop can pass its files on, but does not count as a holder. One that
// is merely unready does, because its disk outlasts a restart.
[[nodiscard]] bool keeps_its_disk(const WorkerView& worker);

// The target is on another node than the holder, if possible.
[[nodiscard]] SecondCopyPlan plan_second_copy(const ServingVersion& serving,
                                              const KnownDisks& disks,
                                              std::span<const WorkerView> workers);

}  // namespace dynamod::controllers::model
