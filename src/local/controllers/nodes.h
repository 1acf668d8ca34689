// The controller of nodes: carries out what node_watch.h finds.
#pragma once

#include <map>
#include <string>

#include "kube/client/kube_client.h"
#include "kube/runtime/controller.h"
#include "local/controllers/caches.h"

namespace dynamod::controllers::builtin {

class Nodes final : public runtime::Reconciler {
 public:
  Nodes(Clock& clock, client::KubeClient& client, Caches& caches)
      : clock_(clock), client_(client), caches_(caches) {}

  // The key's name is the node's; the node may be gone while pods name it.
  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

  // Hears of every change of a node's lease.
  void lease_changed(const std::string& node) { heard_[node] = clock_.now(); }

 private:
  using NodePtr = std::shared_ptr<const Node>;

  Async<> set_taints(NodePtr node);
  Async<> call_silent(NodePtr node);
  Async<runtime::Requeue> end_pods(std::string node);
  // Applied, so that the conditions of others stay.
  Async<> set_condition(kube::ResourceType type, kube::ObjectKey key, kube::PodCondition condition);

  Clock& clock_;
  client::KubeClient& client_;
  Caches& caches_;
  std::map<std::string, SteadyTime> heard_;    // of nodes that have a lease
  std::map<std::string, SteadyTime> missing_;  // nodes that pods name and that are not there
};

}  // namespace dynamod::controllers::builtin
