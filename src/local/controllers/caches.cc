// Which objects are watched, and how they are found again.
#include "local/controllers/caches.h"

namespace dynamod::controllers::builtin {

namespace {

template <class T>
std::vector<std::string> by_holder(const T& object) {
  return {holder_key(object.metadata)};
}

template <class T>
std::vector<std::string> by_namespace(const T& object) {
  return {object.metadata.ns};
}

client::ListQuery named(const char* name) {
  return {.ns = "", .label_selector = "", .field_selector = std::string("metadata.name=") + name};
}

}  // namespace

std::string orphans_key(const std::string& name_space) {
  return "/" + name_space;
}

std::string holder_key(const kube::ObjectMeta& object) {
  const kube::OwnerReference* const holder = object.controller_owner();
  return holder == nullptr ? orphans_key(object.ns) : holder->uid;
}

Caches::Caches(runtime::InformerServices all)
    : pods(all, {}),
      nodes(all, {}),
      node_leases(all, {.ns = "kube-node-lease", .label_selector = "", .field_selector = ""}),
      replica_sets(all, {}),
      deployments(all, {}),
      stateful_sets(all, {}),
      daemon_sets(all, {}),
      jobs(all, {}),
      revisions(all, {}),
      services(all, {}),
      slices(all, {}),
      endpoints(all, {}),
      namespaces(all, {}),
      accounts(all, named(kDefaultAccount)),
      authorities(all, named(kAuthorityMap)) {
  pods.add_index(kByHolder, by_holder<Pod>);
  pods.add_index(kByNamespace, by_namespace<Pod>);
  pods.add_index(kByNode, [](const Pod& pod) { return std::vector{pod.spec.node_name}; });
  replica_sets.add_index(kByHolder, by_holder<ReplicaSet>);
  replica_sets.add_index(kByNamespace, by_namespace<ReplicaSet>);
  deployments.add_index(kByNamespace, by_namespace<Deployment>);
  revisions.add_index(kByHolder, by_holder<ControllerRevision>);
  services.add_index(kByNamespace, by_namespace<Service>);
  slices.add_index(kByService, [](const EndpointSlice& slice) {
    return std::vector{slice.metadata.ns + "/" +
                       std::string(slice.metadata.label(kube::kServiceNameLabel))};
  });
}

bool Caches::is_ending(const std::string& name_space) const {
  const auto found = namespaces.find({"", name_space});
  return found && found->metadata.deleting();
}

void Caches::start() {
  pods.start();
  nodes.start();
  node_leases.start();
  replica_sets.start();
  deployments.start();
  stateful_sets.start();
  daemon_sets.start();
  jobs.start();
  revisions.start();
  services.start();
  slices.start();
  endpoints.start();
  namespaces.start();
  accounts.start();
  authorities.start();
}

Task<> Caches::stop() {
  co_await pods.stop();
  co_await nodes.stop();
  co_await node_leases.stop();
  co_await replica_sets.stop();
  co_await deployments.stop();
  co_await stateful_sets.stop();
  co_await daemon_sets.stop();
  co_await jobs.stop();
  co_await revisions.stop();
  co_await services.stop();
  co_await slices.stop();
  co_await endpoints.stop();
  co_await namespaces.stop();
  co_await accounts.stop();
  co_await authorities.stop();
}

Task<> Caches::wait_synced() {
  co_await pods.wait_synced();
  co_await nodes.wait_synced();
  co_await node_leases.wait_synced();
  co_await replica_sets.wait_synced();
  co_await deployments.wait_synced();
  co_await stateful_sets.wait_synced();
  co_await daemon_sets.wait_synced();
  co_await jobs.wait_synced();
  co_await revisions.wait_synced();
  co_await services.wait_synced();
  co_await slices.wait_synced();
  co_await endpoints.wait_synced();
  co_await namespaces.wait_synced();
  co_await accounts.wait_synced();
  co_await authorities.wait_synced();
}

}  // namespace dynamod::controllers::builtin
