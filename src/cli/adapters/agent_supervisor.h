// `dynamod agent --supervise`. A LeaderWorkerSet recreates a whole group when any of its containers
// restarts, so there the container's first process restarts the agent, in place of the kubelet.
#pragma once

#include <functional>

#include "base/async.h"
#include "base/system/clock.h"

namespace dynamod::cli {

// Calls `run` in a child process, and in a new one whenever that ends, until SIGTERM or SIGINT. It
// returns in each child too, with the result of `run`. Call it before the first thread starts.
[[nodiscard]] Result<> supervise(const std::function<Result<>()>& run);

// Run this in the child. It ends the process when its event loop has stood still for a minute.
// `clock` outlives the task.
[[nodiscard]] Async<> run_watchdog(Clock& clock);

}  // namespace dynamod::cli
