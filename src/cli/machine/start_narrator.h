// Says what `dynamod serve` or `dynamod demo` is waiting for, from its pods and the engine's log.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "kinds/worker/idle_state.h"
#include "kube/pod.h"
#include "local/serve/serve_manifests.h"
#include "local/up/instance_screen.h"

namespace dynamod::cli {

// The graph that a command starts. The pods of other graphs are not described.
struct NarratedGraph {
  std::string name = {};
  int workers = 1;
  bool is_mock = false;  // Otherwise the engine is vLLM, or the one at `engine_url`.
  bool has_gateway = true;
  bool has_idle_time = false;  // The user can also add the annotation later.
  std::string engine_url = {};
};

[[nodiscard]] NarratedGraph narrated_graph(const serve::ServePlan& plan);

class StartNarrator {
 public:
  // The instance and the screen outlive its use.
  StartNarrator(NarratedGraph graph, Instance& instance, InstanceScreen& screen)
      : graph_(std::move(graph)), instance_(instance), screen_(screen) {}

  // Shows phases and crashes from now on, in words that need no knowledge of Kubernetes.
  void follow();
  // Always fails, with the reason why the start has ended so.
  [[nodiscard]] Async<> explain(WaitEnd end);

  // The adapters are loaded, so only pods can be waited for from now on.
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
  // Returns the workers' state, and prints a line if they have stopped or woken since the last
  // call.
  Async<kinds::IdleState> follow_idle_state(OneMachine* machine);
  [[nodiscard]] std::string part_name(const std::string& pod, const std::string& container) const;
  EngineRun& run_of(const kube::Pod& worker);
  Task<std::string> worker_phase(OneMachine& machine, kube::Pod worker);

  NarratedGraph graph_;
  Instance& instance_;
  InstanceScreen& screen_;
  std::string phase_;
  std::map<std::string, EngineRun> runs_;  // The key is the pod's name.
  std::set<std::string> frontends_;        // These are the names of pods.
  bool is_serving_ = false;
  bool is_idle_ = false;
};

}  // namespace dynamod::cli
