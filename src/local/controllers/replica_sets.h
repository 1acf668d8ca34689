// The controller of ReplicaSets: as many pods as wanted, and a status that says what there is.
#pragma once

#include "kube/runtime/controller.h"
#include "local/controllers/pod_control.h"
#include "local/controllers/replica_plan.h"

namespace dynamod::controllers::builtin {

class ReplicaSets final : public runtime::Reconciler {
 public:
  ReplicaSets(Clock& clock, client::KubeClient& client, Caches& caches, PodControl& pods)
      : clock_(clock), client_(client), caches_(caches), pods_(pods) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  using SetPtr = std::shared_ptr<const ReplicaSet>;

  Async<> manage(SetPtr set);
  [[nodiscard]] Pods present(const ReplicaSet& set) const;
  [[nodiscard]] Pods siblings(const ReplicaSet& set) const;
  [[nodiscard]] std::size_t terminating(const ReplicaSet& set) const;

  Clock& clock_;
  client::KubeClient& client_;
  Caches& caches_;
  PodControl& pods_;
};

}  // namespace dynamod::controllers::builtin
