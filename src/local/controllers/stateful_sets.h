// The controller of StatefulSets: carries out the plans of stateful_set.h.
#pragma once

#include "kube/runtime/controller.h"
#include "local/controllers/pod_control.h"
#include "local/controllers/revisions.h"
#include "local/controllers/stateful_set.h"

namespace dynamod::controllers::builtin {

class StatefulSets final : public runtime::Reconciler {
 public:
  StatefulSets(Clock& clock, client::KubeClient& client, Caches& caches, PodControl& pods)
      : clock_(clock), client_(client), caches_(caches), pods_(pods) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  using SetPtr = std::shared_ptr<const StatefulSet>;

  Async<> create_claims(std::vector<json::value> claims);

  Clock& clock_;
  client::KubeClient& client_;
  Caches& caches_;
  PodControl& pods_;
};

}  // namespace dynamod::controllers::builtin
