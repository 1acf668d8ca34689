// The live copies that all controllers of a cluster share, and the names they are indexed by.
#pragma once

#include <string>

#include "kube/lease.h"
#include "kube/runtime/informer.h"
#include "local/controllers/daemon_set.h"
#include "local/controllers/endpoints.h"
#include "local/controllers/job.h"
#include "local/controllers/namespace.h"
#include "local/controllers/pod.h"
#include "local/controllers/revisions.h"
#include "local/controllers/services.h"
#include "local/controllers/stateful_set.h"
#include "local/controllers/workloads.h"

namespace dynamod::controllers::builtin {

// Values: holder_key().
inline constexpr const char* kByHolder = "holder";
// Values: the namespace.
inline constexpr const char* kByNamespace = "namespace";
// Values: spec.nodeName of pods; "" waits for the scheduler.
inline constexpr const char* kByNode = "node";
// Values: "<namespace>/<service>" of slices.
inline constexpr const char* kByService = "service";

// In every namespace; no others are watched.
inline constexpr const char* kDefaultAccount = "default";
inline constexpr const char* kAuthorityMap = "kube-root-ca.crt";

// The uid of the controller that owns the object, or "/<namespace>" for what nobody owns.
[[nodiscard]] std::string holder_key(const kube::ObjectMeta& object);
[[nodiscard]] std::string orphans_key(const std::string& name_space);

class Caches {
 public:
  explicit Caches(runtime::InformerServices services);

  void start();
  Task<> stop();
  Task<> wait_synced();

  // The namespace is being deleted, and all in it: nothing can be created there, and nothing need
  // be.
  [[nodiscard]] bool is_ending(const std::string& name_space) const;

  runtime::Informer<Pod> pods;
  runtime::Informer<Node> nodes;
  runtime::Informer<kube::Lease> node_leases;
  runtime::Informer<ReplicaSet> replica_sets;
  runtime::Informer<Deployment> deployments;
  runtime::Informer<StatefulSet> stateful_sets;
  runtime::Informer<DaemonSet> daemon_sets;
  runtime::Informer<Job> jobs;
  runtime::Informer<ControllerRevision> revisions;
  runtime::Informer<Service> services;
  runtime::Informer<EndpointSlice> slices;
  runtime::Informer<Endpoints> endpoints;
  runtime::Informer<Namespace> namespaces;
  runtime::Informer<ServiceAccount> accounts;  // kDefaultAccount
  runtime::Informer<ConfigMap> authorities;    // kAuthorityMap
};

// What of `objects` an owner has to look at: what it holds, and what nobody does.
template <class T>
[[nodiscard]] std::vector<std::shared_ptr<const T>> candidates(const runtime::Informer<T>& objects,
                                                               const kube::ObjectMeta& owner) {
  auto found = objects.by_index(kByHolder, owner.uid);
  for (auto& orphan : objects.by_index(kByHolder, orphans_key(owner.ns)))
    found.push_back(std::move(orphan));
  return found;
}

}  // namespace dynamod::controllers::builtin
