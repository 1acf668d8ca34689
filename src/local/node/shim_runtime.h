// The PodRuntime of a real node: `dynamod pod-shim` processes, found by their sockets.
#pragma once

#include <memory>
#include <string>

#include "base/system/process_socket.h"
#include "base/system/processes.h"
#include "base/task_group.h"
#include "local/node/pod_runtime.h"

namespace dynamod::node {

class ShimRuntime final : public PodRuntime {
 public:
  // `program` is this binary; the doors outlive the runtime.
  ShimRuntime(Executor executor, Processes& processes, LocalSockets& sockets, std::string program)
      : executor_(std::move(executor)),
        processes_(processes),
        sockets_(sockets),
        program_(std::move(program)),
        tasks_(std::make_shared<TaskGroup>(executor_)) {}

  // Before it is destroyed, and after all sessions.
  [[nodiscard]] Task<> stop() { return tasks_->stop(); }

  [[nodiscard]] Async<std::shared_ptr<PodSupervisor>> find(std::string folder) override;
  [[nodiscard]] Async<std::shared_ptr<PodSupervisor>> create(std::string folder) override;

 private:
  Executor executor_;
  Processes& processes_;
  LocalSockets& sockets_;
  std::string program_;
  std::shared_ptr<TaskGroup> tasks_;
};

}  // namespace dynamod::node
