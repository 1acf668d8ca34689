// The controller of EndpointSlices, and of the Endpoints that say the same to older clients: one
// Service at a time.
#pragma once

#include "kube/client/kube_client.h"
#include "kube/runtime/controller.h"
#include "local/controllers/caches.h"
#include "local/controllers/slice_plan.h"

namespace dynamod::controllers::builtin {

class EndpointSlices final : public runtime::Reconciler {
 public:
  EndpointSlices(client::KubeClient& client, Caches& caches) : client_(client), caches_(caches) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  Async<> create(EndpointSlice slice);
  Async<> change(SlicePlan::Change change);
  Async<> remove(SlicePtr slice);
  Async<> sync_endpoints(std::shared_ptr<const Service> service, Pods pods);
  Async<> forget_endpoints(kube::ObjectKey key);

  client::KubeClient& client_;
  Caches& caches_;
};

}  // namespace dynamod::controllers::builtin
