// What runs a pod's containers, as the node sees it. ShimRuntime does it with real processes; tests
// have one in memory.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/async.h"
#include "base/system/clock.h"
#include "kube/pod_streams.h"
#include "local/shim/protocol.h"

namespace dynamod::node {

// A supervisor that has not listed its runs by then counts as frozen.
inline constexpr Duration kSupervisorAnswerLimit = std::chrono::seconds(10);

// One pod's supervisor. It and its containers live on when this object goes.
class PodSupervisor {
 public:
  virtual ~PodSupervisor() = default;

  // The runs it knows, ended ones included until they are forgotten: the first time at once, then
  // whenever they have changed. An error: it has died, and all its containers with it. One caller.
  [[nodiscard]] virtual Async<std::vector<shim::RunStatus>> next_runs() = 0;

  // kInvalid, in the words of Kubernetes' runtimes: the program cannot be started.
  [[nodiscard]] virtual Async<> start(shim::StartRequest request) = 0;
  [[nodiscard]] virtual Async<> signal(std::string run_id, int number) = 0;
  [[nodiscard]] virtual Async<> forget(std::string run_id) = 0;
  // Kills all that is left of the pod; then the supervisor ends.
  [[nodiscard]] virtual Async<> end() = 0;

  // An empty command attaches to the run's own program; with stdin_open, that one's input ends when
  // this one's does.
  [[nodiscard]] virtual Async<std::unique_ptr<kube::ExecSession>> exec(
      shim::ExecRequest request) = 0;
};

class PodRuntime {
 public:
  virtual ~PodRuntime() = default;
  // The supervisor whose folder this is; kNotFound when there is none.
  [[nodiscard]] virtual Async<std::shared_ptr<PodSupervisor>> find(std::string folder) = 0;
  // A new one.
  [[nodiscard]] virtual Async<std::shared_ptr<PodSupervisor>> create(std::string folder) = 0;
};

}  // namespace dynamod::node
