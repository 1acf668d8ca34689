// The work of a pod's supervisor, once its process is set up (pod_shim.h).
#pragma once

#include "base/system/unique_fd.h"

namespace dynamod::shim {

// Serves the connections of `listener` until one says kEnd; then nothing of the pod is left.
// `signals` gives SIGCHLD and SIGTERM.
void supervise(base::UniqueFd listener, base::UniqueFd signals);

}  // namespace dynamod::shim
