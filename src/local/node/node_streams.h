// Logs, exec, attach and port-forward of the pods on this node.
#pragma once

#include <functional>
#include <memory>

#include "local/node/pod_worker.h"

namespace dynamod::node {

class NodeStreams final : public kube::PodStreams {
 public:
  // Null: no such pod here. The worker may go at any time, but not within a call of `find`'s user
  // that does not wait.
  using FindWorker = std::function<std::shared_ptr<PodWorker>(const kube::ObjectKey& pod)>;

  NodeStreams(NodeServices& services, FindWorker find)
      : services_(services), find_(std::move(find)) {}

  [[nodiscard]] Async<std::unique_ptr<kube::LogReader>> logs(kube::ObjectKey pod,
                                                             kube::LogQuery query) override;
  [[nodiscard]] Async<std::unique_ptr<kube::ExecSession>> exec(kube::ObjectKey pod,
                                                               kube::ExecQuery query) override;
  [[nodiscard]] Async<std::unique_ptr<Stream>> connect(kube::ObjectKey pod,
                                                       std::uint16_t port) override;

 private:
  NodeServices& services_;
  FindWorker find_;
};

}  // namespace dynamod::node
