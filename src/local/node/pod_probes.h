// The probes of a pod's containers: one task for each, with all their numbers. They report changes
// of the container's state; what follows from them is planned elsewhere.
#pragma once

#include <functional>
#include <string>

#include "base/task_group.h"
#include "local/node/prober.h"

namespace dynamod::node {

class PodProbes {
 public:
  struct Verdict {
    std::size_t container = 0;
    std::string run_id = {};
    ProbeKind kind = ProbeKind::kReadiness;
    bool success = false;
  };

  // Called from the loop.
  struct Callbacks {
    // Whether this run still goes on, and whether it has started (startup probe).
    std::function<bool(std::size_t container, const std::string& run_id)> running;
    std::function<bool(std::size_t container)> started;
    // A probe has reached its threshold.
    std::function<void(const Verdict& verdict)> decided;
    // Each failure after a usual start, for an event.
    std::function<void(std::size_t container, ProbeKind kind, const std::string& output)> failed;
  };

  PodProbes(Clock& clock, Prober& prober, TaskGroup& tasks, Callbacks callbacks)
      : clock_(clock), prober_(prober), tasks_(tasks), callbacks_(std::move(callbacks)) {}

  // `started_at`: when the run began, for the initial delay.
  void start(std::size_t container, const ContainerSpec& spec, const ProbeTarget& target,
             SteadyTime started_at);

 private:
  Async<> run(std::size_t container, ProbeKind kind, Probe probe, ProbeTarget target,
              SteadyTime started_at);

  Clock& clock_;
  Prober& prober_;
  TaskGroup& tasks_;
  Callbacks callbacks_;
};

}  // namespace dynamod::node
