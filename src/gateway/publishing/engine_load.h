// Collects the few metrics of vLLM by which TRL decides how many rollouts it runs at once.
#pragma once

#include <string>

#include "base/task_group.h"
#include "gateway/router.h"
#include "http/transport.h"

namespace dynamod::gateway {

// Returns the samples of all workers that answer soon, each with the label `pod`. Both pointers
// outlive the task.
[[nodiscard]] Task<std::string> read_engine_load(TaskGroup* tasks, http::Transport* agents,
                                                 BasePtr base);

}  // namespace dynamod::gateway
