// Says what `dynamod serve` is waiting for, from its pods and the engine's log.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "kube/pod.h"
#include "local/serve/serve_manifests.h"
#include "local/up/up_guide.h"

namespace dynamod::cli {

class ServeNarrator final : public Narrator {
 public:
  // `plan` outlives it.
  explicit ServeNarrator(const serve::ServePlan& plan) : plan_(plan) {}

  Async<std::string> phase(OneMachine& machine) override;
  [[nodiscard]] std::string part_name(const std::string& container) const override;

  // The adapters are loaded, so only an engine or the gateway can be waited for from now on.
  void note_serving() { is_serving_ = true; }

 private:
  // Of a worker's engine, since it last started.
  struct EngineRun {
    std::int64_t restarts = 0;
    bool was_ready = false;
    std::string phase = "starting";
  };

  EngineRun& run_of(const kube::Pod& worker);
  Task<std::string> worker_phase(OneMachine& machine, kube::Pod worker);

  const serve::ServePlan& plan_;
  std::map<std::string, EngineRun> runs_;  // by the pod's name
  bool is_serving_ = false;
};

}  // namespace dynamod::cli
