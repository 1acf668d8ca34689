// Pods that are folders: an exec runs a program of this machine there, a container's log is the
// file
// `<container>.log` in it, and its ports are those of 127.0.0.1. So kubectl's streams can be tested
// without a node.
#pragma once

#include <string>

#include "kube/pod_streams.h"

namespace dynamod::tests {

class HostPods final : public kube::PodStreams {
 public:
  HostPods(Executor executor, Clock& clock, std::string folder)
      : executor_(std::move(executor)), clock_(clock), folder_(std::move(folder)) {}

  Async<std::unique_ptr<kube::LogReader>> logs(kube::ObjectKey pod, kube::LogQuery query) override;
  Async<std::unique_ptr<kube::ExecSession>> exec(kube::ObjectKey pod,
                                                 kube::ExecQuery query) override;
  Async<std::unique_ptr<Stream>> connect(kube::ObjectKey pod, std::uint16_t port) override;

 private:
  [[nodiscard]] Result<std::string> folder_of(const kube::ObjectKey& pod) const;

  Executor executor_;
  Clock& clock_;
  std::string folder_;
};

}  // namespace dynamod::tests
