// The end of a namespace: its contents go first, then its own finalizer.
#pragma once

#include <map>
#include <string>

#include "kube/runtime/controller.h"
#include "local/controllers/caches.h"
#include "local/controllers/garbage_collector.h"

namespace dynamod::controllers::builtin {

// What is left in a namespace that is being deleted.
struct NamespaceRest {
  std::map<std::string, int> resources = {};   // "pods." -> 2, as Kubernetes writes them
  std::map<std::string, int> finalizers = {};  // and what holds them
};

// The conditions that say so; all of them, in Kubernetes' order.
[[nodiscard]] WorkloadConditions report_namespace(const WorkloadConditions& known,
                                                  const NamespaceRest& rest, WallTime now);

class Namespaces final : public runtime::Reconciler {
 public:
  Namespaces(Clock& clock, client::KubeClient& client, Caches& caches,
             const GarbageCollector& collector)
      : clock_(clock), client_(client), caches_(caches), collector_(collector) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  using NamespacePtr = std::shared_ptr<const Namespace>;

  Async<bool> remove_contents(NamespacePtr space);
  Async<bool> is_empty(std::string name);
  Async<> write_status(NamespacePtr space, NamespaceRest rest);
  Async<> finish(NamespacePtr space);

  Clock& clock_;
  client::KubeClient& client_;
  Caches& caches_;
  const GarbageCollector& collector_;
};

}  // namespace dynamod::controllers::builtin
