// How long the pods that dynamod renders may take to stop.
#pragma once

#include <chrono>
#include <string_view>

namespace dynamod::kinds {

// The grace period of a pod that ends with its last answer. It is the default --answer-limit.
inline constexpr std::chrono::seconds kLongGracePeriod = std::chrono::minutes(30);

// On a pod whose stop dynamod has lengthened: the seconds that it gets when its whole machine
// stops, as with `dynamod down`.
inline constexpr std::string_view kShutdownSecondsAnnotation = "dynamod.dev/shutdown-seconds";

}  // namespace dynamod::kinds
