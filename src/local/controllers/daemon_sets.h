// The controller of DaemonSets: carries out the plans of daemon_set.h.
#pragma once

#include "kube/runtime/controller.h"
#include "local/controllers/daemon_set.h"
#include "local/controllers/pod_control.h"
#include "local/controllers/revisions.h"

namespace dynamod::controllers::builtin {

class DaemonSets final : public runtime::Reconciler {
 public:
  DaemonSets(Clock& clock, client::KubeClient& client, Caches& caches, PodControl& pods)
      : clock_(clock), client_(client), caches_(caches), pods_(pods) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  Clock& clock_;
  client::KubeClient& client_;
  Caches& caches_;
  PodControl& pods_;
};

}  // namespace dynamod::controllers::builtin
