// Runs the worker pods of the gateway's simulation: it restarts their containers, drains them, and
// reports to the API server a little late.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/gateway/worker_pod.h"
#include "sim/pod_reporter.h"

namespace dynamod::sim {

enum class Containers : std::uint8_t { kAgent, kEngine, kBoth };

class Kubelets {
 public:
  // stop() them before they are destroyed.
  explicit Kubelets(WorkerWorld world)
      : world_(world),
        reporter_(world.environment.loop, world.environment.api, kReportLagMax),
        tasks_(world.environment.loop.executor()) {}

  WorkerPod& add_pod(bool is_prefill = false);
  // Runs a pod whose object exists already. Its engine listens only after `start_time`.
  WorkerPod& run_pod(const std::string& name, bool is_prefill, Duration start_time);
  // SIGKILL; they start again after some seconds.
  void crash(WorkerPod& pod, Containers containers);
  // A graceful deletion. It ends when the pod `is_gone`.
  void delete_pod(WorkerPod& pod);
  // The node is lost, and the pod is removed some seconds later.
  void lose_pod(WorkerPod& pod);

  // Those that are not terminating.
  [[nodiscard]] std::vector<WorkerPod*> running() const;

  // All that there have been.
  [[nodiscard]] const std::vector<std::unique_ptr<WorkerPod>>& pods() const { return pods_; }

  [[nodiscard]] PodReporter& reporter() { return reporter_; }

  Task<> stop();

 private:
  static constexpr Duration kReportLagMax = std::chrono::milliseconds(500);

  Async<> start_engine(WorkerPod* pod, Duration delay);
  Async<> restart(WorkerPod* pod);
  Async<> terminate(WorkerPod* pod);
  Async<> remove_after(WorkerPod* pod, Duration delay);
  Async<> report(WorkerPod* pod);

  WorkerWorld world_;
  PodReporter reporter_;
  std::vector<std::unique_ptr<WorkerPod>> pods_;
  TaskGroup tasks_;
};

}  // namespace dynamod::sim
