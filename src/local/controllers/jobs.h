// The controller of Jobs: carries out the plans of job.h.
#pragma once

#include "kube/runtime/controller.h"
#include "local/controllers/job.h"
#include "local/controllers/pod_control.h"

namespace dynamod::controllers::builtin {

class Jobs final : public runtime::Reconciler {
 public:
  Jobs(Clock& clock, client::KubeClient& client, Caches& caches, PodControl& pods,
       runtime::EventRecorder& events)
      : clock_(clock), client_(client), caches_(caches), pods_(pods), events_(events) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  using JobPtr = std::shared_ptr<const Job>;

  Clock& clock_;
  client::KubeClient& client_;
  Caches& caches_;
  PodControl& pods_;
  runtime::EventRecorder& events_;
};

}  // namespace dynamod::controllers::builtin
