// Tells a pod that is only starting, as in every rollout, from one that is in trouble. Pure.
#pragma once

#include <chrono>

#include "kube/pod.h"

namespace dynamod::view {

// After this time, `why` also calls a start broken.
inline constexpr Duration kUsualStartMax = std::chrono::minutes(5);

// Whether the pod is new, has never been ready, and has had no failure.
[[nodiscard]] bool is_starting_normally(const kube::Pod& pod, WallTime now);

// Returns whether the scheduler has found no node for the pod.
[[nodiscard]] bool is_unscheduled(const kube::Pod& pod);

// Returns whether the pod is stopping in time, starting normally, or has only just become ready.
[[nodiscard]] bool is_changing(const kube::Pod& pod, WallTime now);

// Whether a container has ended again after a restart, and is not running now. One crash is not
// enough, because the first restart is immediate and often succeeds.
[[nodiscard]] bool keeps_crashing(const kube::Pod& pod);

// Says why a pod is not ready. For a crash, Kubernetes' own text has only the length of the
// back-off.
[[nodiscard]] std::string error_of_pod(const kube::Pod& pod);

}  // namespace dynamod::view
