// How the followers of a StatefulSet are recognised. They share the leader's template, so they have
// its base model's label although they serve nothing.
#pragma once

#include <string_view>

#include "kube/pod.h"

namespace dynamod::kinds {

// The name of the one pod with this annotation that is a worker.
inline constexpr std::string_view kGroupLeaderAnnotation = "dynamod.dev/group-leader";

[[nodiscard]] inline bool is_group_follower(const kube::Pod& pod) {
  const std::string_view leader = pod.metadata.annotation(kGroupLeaderAnnotation);
  return !leader.empty() && leader != pod.metadata.name;
}

}  // namespace dynamod::kinds
