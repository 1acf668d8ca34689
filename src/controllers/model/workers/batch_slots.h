// Finds engines that run one adapter per batch. Requests for different adapters then wait for each
// other, although every adapter is loaded and ready.
#pragma once

#include <cstdint>

#include "kube/pod.h"

namespace dynamod::controllers::model {

// True only if the command line of the pod's engine makes it certain.
[[nodiscard]] bool has_one_batch_slot(const kube::PodSpec& spec);

// The host slots that the command line of the pod's engine states; 0 if it states none.
[[nodiscard]] std::uint32_t stated_host_slots(const kube::PodSpec& spec);

}  // namespace dynamod::controllers::model
