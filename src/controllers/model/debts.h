// Paying debts: a pod that answers again unloads what deleted models left on it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/context.h"
#include "controllers/model/watch/caches.h"
#include "controllers/model/placement/placer.h"
#include "controllers/model/workers/members.h"
#include "controllers/model/workers/worker_pool.h"
#include "kube/client/kube_client.h"
#include "kube/runtime/controller.h"

namespace dynamod::controllers::model {

// What is to be done about the names a pod owes. Pure.
struct DebtPlan {
  std::vector<std::string> unload;  // ask the worker now
  std::vector<std::string> unpaid;  // what the pod owes from now on
  std::optional<SteadyTime> recheck_at;
};

// Owed names that a live model wants on this pod, with its source_hash (empty while none has taken
// the name): that model's own plan unloads and loads them.
using WantedDebts = std::map<std::string, std::string>;

// A wanted name is paid when a load of ours put it there from the wanted source, and nothing is
// under way for it.
[[nodiscard]] DebtPlan plan_debts(const std::vector<std::string>& owed, const EndpointView& view,
                                  const WantedDebts& wanted, SteadyTime now);

// Keys: pods.
class DebtReconciler final : public runtime::Reconciler {
 public:
  // All outlive the reconciler.
  struct Services : Context {
    client::KubeClient& client;
    const Caches& caches;
    WorkerPool& pool;
    PortOverride worker_port;
    Placer& placer;
  };

  explicit DebtReconciler(Services services) : services_(services) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  [[nodiscard]] std::optional<std::string> wanted_source(const kube::Pod& pod,
                                                         const std::string& name) const;

  Services services_;
};

}  // namespace dynamod::controllers::model
