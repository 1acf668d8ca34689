// The controller of Deployments: carries out the plans of rollout.h.
#pragma once

#include "kube/client/kube_client.h"
#include "kube/runtime/controller.h"
#include "kube/runtime/event_recorder.h"
#include "local/controllers/caches.h"
#include "local/controllers/rollout.h"

namespace dynamod::controllers::builtin {

class Deployments final : public runtime::Reconciler {
 public:
  Deployments(Clock& clock, client::KubeClient& client, Caches& caches,
              runtime::EventRecorder& events)
      : clock_(clock), client_(client), caches_(caches), events_(events) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  using DeploymentPtr = std::shared_ptr<const Deployment>;

  Async<> settle_ownership(DeploymentPtr deployment);
  [[nodiscard]] RolloutWorld observe(DeploymentPtr deployment) const;
  Async<> create_set(DeploymentPtr deployment, json::value set);
  Async<> resolve_clash(DeploymentPtr deployment, json::value wanted);
  Async<> patch_set(ReplicaSetPtr set, json::value patch);
  Async<> write_status(DeploymentPtr deployment, const RolloutPlan* plan);

  Clock& clock_;
  client::KubeClient& client_;
  Caches& caches_;
  runtime::EventRecorder& events_;
};

}  // namespace dynamod::controllers::builtin
