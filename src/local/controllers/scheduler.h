// Binds pods to nodes, and says why one cannot be bound.
#pragma once

#include <map>
#include <string>

#include "kube/client/kube_client.h"
#include "kube/runtime/controller.h"
#include "kube/runtime/event_recorder.h"
#include "local/controllers/caches.h"
#include "local/controllers/placement.h"

namespace dynamod::controllers::builtin {

class Scheduler final : public runtime::Reconciler {
 public:
  Scheduler(Clock& clock, client::KubeClient& client, Caches& caches,
            runtime::EventRecorder& events)
      : clock_(clock), client_(client), caches_(caches), events_(events) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

  // Whether the pod waits for us.
  [[nodiscard]] bool is_waiting(const Pod& pod) const;
  // Hears of every change of a pod.
  void pod_changed(const PodPtr& before, const PodPtr& now);

 private:
  [[nodiscard]] std::vector<NodeLoad> loads() const;
  Async<> bind(PodPtr pod, std::string node);
  Async<> refuse(PodPtr pod, std::string message);

  Clock& clock_;
  client::KubeClient& client_;
  Caches& caches_;
  runtime::EventRecorder& events_;

  // Bound by us, by uid, until the cache shows it: their requests count at once.
  struct Assumed {
    PodPtr pod;
    std::string node;
  };

  std::map<std::string, Assumed> assumed_;
};

}  // namespace dynamod::controllers::builtin
