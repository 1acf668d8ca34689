// The Node object: that it is there, what it says of the machine, and its lease, by which others
// see that the node lives.
#pragma once

#include <string>

#include "base/task_group.h"
#include "local/node/node_services.h"
#include "local/node/status_writer.h"

namespace dynamod::node {

inline constexpr kube::ResourceType kNodes{"", "v1", "nodes", "Node", false};
inline constexpr kube::ResourceType kLeases{"coordination.k8s.io", "v1", "leases", "Lease"};
inline constexpr Duration kLeasePeriod = std::chrono::seconds(10);  // as kubelet; it lasts 40 s

class NodeRegistration {
 public:
  // Both outlive it.
  NodeRegistration(NodeServices& services, const NodeOptions& options);

  void start();
  [[nodiscard]] Task<> stop();

 private:
  Async<> run();
  Async<> create();
  Async<> renew_lease();

  NodeServices& services_;
  const NodeOptions& options_;
  StatusWriter status_;
  TaskGroup tasks_;
};

// What `kubectl get node -o yaml` shows as status. `since` is when the node began.
[[nodiscard]] json::object node_status(const NodeOptions& options, WallTime since);

}  // namespace dynamod::node
