// Manages space on the volume of base weights, which pods may share. An agent's hold protects a
// model from eviction; these functions release the holds of pods that have ended, and explain a
// lack of space. All calls block.
//
// A hold ends at a clean stop, when the operator reports that its pod has ended, when a new pod
// takes that pod's name, or after its agent has been silent for a day.
//
// Beside an agent's holds, the file `pod-1` has its pod's NAMESPACE/NAME/UID.
//
// Pods that share the volume download one copy, which needs a file system with working locks.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "adapter/cache/cache.h"

namespace dynamod::adapter {

// Records the agent's pod, and ends the holds of an earlier pod of the same name.
[[nodiscard]] Result<> register_pod(Cache& cache, const std::string& pod);

// Ends the holds of the `ended` pods. Returns some of the other pods whose agents seem dead: their
// engines may still run, which only the operator can tell.
[[nodiscard]] std::vector<std::string> review_holds(const Cache& cache,
                                                    const std::vector<std::string>& ended);

// Returns the error kTooLarge, with the limit that applies and the pods that take up the room.
[[nodiscard]] Error no_room_for(std::uint64_t size_bytes, const Cache& cache);

// Returns "" unless the disk is so full that a kubelet may evict pods for it.
[[nodiscard]] std::string disk_warning(const Cache& cache);

}  // namespace dynamod::adapter
