// The oracle: the same engines without dynamod, with every adapter declared at their start. A plain
// Service sends each request to the next ready pod. A terminating pod gets no new request, and is
// killed if its own have not ended within the grace period. A client waits while there is no pod.
// It repeats a request that was cut, so that the job is complete, but that request counts as lost.
#pragma once

#include <cstdint>

#include "sim/oracle/job.h"

namespace dynamod::sim {

// What becomes of the requests that wait in a terminating engine. With kRepeated their clients send
// them again, so the pod's GPU does no more work than that of a worker that hands its queue back.
enum class LeftQueue : std::uint8_t { kServed, kRepeated };

// Verdict::first_output is when an engine began the request.
[[nodiscard]] JobResult run_on_bare_engines(const Workload& workload, Duration grace,
                                            LeftQueue left_queue = LeftQueue::kServed);

}  // namespace dynamod::sim
