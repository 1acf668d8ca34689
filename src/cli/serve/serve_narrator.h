// Says what `dynamod serve` is waiting for, from its pods and the engine's log.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "kube/pod.h"
#include "local/serve/serve_manifests.h"
#include "local/up/instance_screen.h"

namespace dynamod::cli {

class ServeNarrator {
 public:
  // All three outlive its use.
  ServeNarrator(const serve::ServePlan& plan, Instance& instance, InstanceScreen& screen)
      : plan_(plan), instance_(instance), screen_(screen) {}

  // Shows phases and crashes from now on, in words that need no knowledge of Kubernetes.
  void follow();
  // Always fails, with the reason why the start has ended so.
  [[nodiscard]] Async<> explain(WaitEnd end);

  // The adapters are loaded, so only an engine or the gateway can be waited for from now on.
  void note_serving() { is_serving_ = true; }

 private:
  // Describes a worker's engine since it last started.
  struct EngineRun {
    std::int64_t restarts = 0;
    bool was_ready = false;
    std::string phase = "starting";
  };

  Async<> show_phases();
  Async<std::string> phase(OneMachine& machine);
  [[nodiscard]] std::string part_name(const std::string& container) const;
  EngineRun& run_of(const kube::Pod& worker);
  Task<std::string> worker_phase(OneMachine& machine, kube::Pod worker);

  const serve::ServePlan& plan_;
  Instance& instance_;
  InstanceScreen& screen_;
  std::string phase_;
  std::map<std::string, EngineRun> runs_;  // The key is the pod's name.
  bool is_serving_ = false;
};

}  // namespace dynamod::cli
