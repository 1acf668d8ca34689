// The mark by which an update announces which old worker it will stop next. The graph controller
// sets it, and the placer then gives that worker's copies to others.
#pragma once

#include <string_view>

#include "kube/pod.h"

namespace dynamod::kinds {

inline constexpr std::string_view kNextToStopAnnotation = "dynamod.dev/next-to-stop";

[[nodiscard]] inline bool is_next_to_stop(const kube::Pod& pod) {
  return pod.metadata.annotations.contains(kNextToStopAnnotation);
}

}  // namespace dynamod::kinds
