// Who wakes whom, start and end.
#include "local/controllers/controllers.h"

#include <algorithm>
#include <utility>

namespace dynamod::controllers::builtin {

namespace {

constexpr Duration kLastEvents = std::chrono::seconds(1);  // for the last events, all together

runtime::ControllerOptions named(std::string resource_type, std::string log_key) {
  runtime::ControllerOptions options;
  options.resource_type = std::move(resource_type);
  options.log_key = std::move(log_key);
  return options;
}

runtime::EventRecorder::Services event_services(const runtime::InformerServices& services) {
  return {services.context(), services.client};
}

runtime::EventRecorderOptions core_events(std::string controller, std::string instance) {
  runtime::EventRecorderOptions options;
  options.controller = std::move(controller);
  options.instance = std::move(instance);
  options.form = runtime::EventForm::kCore;
  return options;
}

// What of a node can make room for a pod.
bool offers_the_same(const Node& before, const Node& now) {
  return before.status.allocatable == now.status.allocatable &&
         before.spec.taints == now.spec.taints &&
         before.spec.unschedulable == now.spec.unschedulable &&
         before.metadata.labels == now.metadata.labels;
}

}  // namespace

Controllers::PodOwner::PodOwner(const runtime::InformerServices& services, Caches& caches,
                                runtime::EventRecorderOptions options, PodControl::Words words)
    : events(event_services(services), std::move(options)),
      pods({services.executor, services.client, caches, events, words}) {}

Controllers::Controllers(runtime::InformerServices services, ControllersOptions options)
    : services_(services),
      caches_(services),
      deployment_events_(event_services(services),
                         core_events("deployment-controller", options.instance)),
      scheduler_events_(event_services(services), {"default-scheduler", options.instance}),
      replica_owner_(services, caches_, core_events("replicaset-controller", options.instance)),
      stateful_owner_(services, caches_, core_events("statefulset-controller", options.instance),
                      PodControl::Words::kStateful),
      daemon_owner_(services, caches_, core_events("daemonset-controller", options.instance)),
      job_owner_(services, caches_, core_events("job-controller", options.instance)),
      collector_(services,
                 [this](const std::string& name) { namespace_loop_.queue().add({"", name}); }),
      deployments_(services.clock, services.client, caches_, deployment_events_),
      replica_sets_(services.clock, services.client, caches_, replica_owner_.pods),
      stateful_sets_(services.clock, services.client, caches_, stateful_owner_.pods),
      daemon_sets_(services.clock, services.client, caches_, daemon_owner_.pods),
      jobs_(services.clock, services.client, caches_, job_owner_.pods, job_owner_.events),
      cron_jobs_(services, caches_, options.instance),
      budgets_(services, caches_),
      slices_(services.client, caches_),
      scheduler_(services.clock, services.client, caches_, scheduler_events_),
      nodes_(services.clock, services.client, caches_),
      namespaces_(services.clock, services.client, caches_, collector_),
      basics_(services.client, caches_, std::move(options.authority_pem)),
      deployment_loop_(services.context(), deployments_, named("Deployment", "deployment")),
      replica_set_loop_(services.context(), replica_sets_, named("ReplicaSet", "replicaset")),
      stateful_set_loop_(services.context(), stateful_sets_, named("StatefulSet", "statefulset")),
      daemon_set_loop_(services.context(), daemon_sets_, named("DaemonSet", "daemonset")),
      job_loop_(services.context(), jobs_, named("Job", "job")),
      slice_loop_(services.context(), slices_, named("EndpointSlice", "service")),
      scheduler_loop_(services.context(), scheduler_, named("Scheduler", "pod")),
      node_loop_(services.context(), nodes_, named("Node", "node")),
      namespace_loop_(services.context(), namespaces_, named("Namespace", "namespace")),
      basics_loop_(services.context(), basics_, named("ServiceAccount", "namespace")),
      holders_({{ReplicaSet::kType.kind, &replica_set_loop_},
                {StatefulSet::kType.kind, &stateful_set_loop_},
                {DaemonSet::kType.kind, &daemon_set_loop_},
                {Job::kType.kind, &job_loop_}}),
      tasks_(services.executor) {
  connect();
  connect_workloads();
}

void Controllers::connect() {
  caches_.pods.on_change(
      [this](const PodPtr& before, const PodPtr& now) { pod_changed(before, now); });
  caches_.nodes.on_change(
      [this](const NodePtr& before, const NodePtr& now) { node_changed(before, now); });
  caches_.node_leases.on_change([this](const auto&, const auto& now) {
    if (now) nodes_.lease_changed(now->metadata.name);
  });
  caches_.slices.on_change(
      [this](const SlicePtr& before, const SlicePtr& now) { slice_changed(before, now); });
  caches_.services.on_change([this](const auto& before, const auto& now) {
    slice_loop_.queue().add((now ? now : before)->metadata.key());
  });
  caches_.namespaces.on_change([this](const auto& before, const auto& now) {
    const kube::ObjectKey key = (now ? now : before)->metadata.key();
    if (now && now->metadata.deleting()) namespace_loop_.queue().add(key);
    if (now && !before) basics_loop_.queue().add(key);
  });
  caches_.accounts.on_change([this](const auto& before, const auto& now) {
    if (!now) basics_loop_.queue().add({"", before->metadata.ns});
  });
  caches_.authorities.on_change([this](const auto& before, const auto& now) {
    if (before) basics_loop_.queue().add({"", (now ? now : before)->metadata.ns});
  });
}

void Controllers::connect_workloads() {
  caches_.replica_sets.on_change(
      [this](const ReplicaSetPtr& before, const ReplicaSetPtr& now) { set_changed(before, now); });
  caches_.deployments.on_change([this](const auto& before, const auto& now) {
    deployment_loop_.queue().add((now ? now : before)->metadata.key());
  });
  caches_.stateful_sets.on_change([this](const auto& before, const auto& now) {
    stateful_set_loop_.queue().add((now ? now : before)->metadata.key());
  });
  caches_.daemon_sets.on_change([this](const auto& before, const auto& now) {
    daemon_set_loop_.queue().add((now ? now : before)->metadata.key());
  });
  caches_.jobs.on_change([this](const auto& before, const auto& now) {
    job_loop_.queue().add((now ? now : before)->metadata.key());
  });
}

void Controllers::start() {
  deployment_events_.start();
  scheduler_events_.start();
  for (PodOwner* const owner : {&replica_owner_, &stateful_owner_, &daemon_owner_, &job_owner_})
    owner->events.start();
  caches_.start();
  collector_.start();
  cron_jobs_.start();
  budgets_.start();
  tasks_.spawn("start controllers", begin());
}

// Nothing is decided before everything has been seen once.
Async<> Controllers::begin() {
  co_await caches_.wait_synced();
  for (runtime::Controller* const loop :
       {&basics_loop_, &scheduler_loop_, &replica_set_loop_, &deployment_loop_, &slice_loop_,
        &stateful_set_loop_, &daemon_set_loop_, &job_loop_, &namespace_loop_, &node_loop_})
    loop->start();
  begun_ = true;
  begins_.notify_all();
  co_return Result<>{};
}

// In the order in which news travels: what one has written, the next has in its copy.
Async<> Controllers::wait_settled(Duration limit) {
  while (!begun_) co_await begins_.wait();
  for (runtime::Controller* const loop :
       {&replica_set_loop_, &deployment_loop_, &stateful_set_loop_, &daemon_set_loop_, &job_loop_,
        &slice_loop_})
    co_await loop->wait_idle(limit);
  co_return Result<>{};
}

Task<> Controllers::stop() {
  co_await tasks_.stop();
  for (runtime::Controller* const loop :
       {&node_loop_, &namespace_loop_, &job_loop_, &daemon_set_loop_, &stateful_set_loop_,
        &slice_loop_, &deployment_loop_, &replica_set_loop_, &scheduler_loop_, &basics_loop_})
    co_await loop->stop();
  co_await cron_jobs_.stop();
  co_await budgets_.stop();
  co_await collector_.stop();
  for (PodOwner* const owner : {&replica_owner_, &stateful_owner_, &daemon_owner_, &job_owner_})
    co_await owner->pods.stop();
  const SteadyTime end = services_.clock.now() + kLastEvents;
  for (runtime::EventRecorder* const events :
       {&deployment_events_, &scheduler_events_, &replica_owner_.events, &stateful_owner_.events,
        &daemon_owner_.events, &job_owner_.events}) {
    const Duration left = std::max(end - services_.clock.now(), Duration::zero());
    co_await events->drain(left);
    co_await events->stop();
  }
  co_await caches_.stop();
}

// ---- who wakes whom ----

void Controllers::pod_changed(const PodPtr& before, const PodPtr& now) {
  for (PodOwner* const owner : {&replica_owner_, &stateful_owner_, &daemon_owner_, &job_owner_})
    owner->pods.pod_changed(before, now);
  scheduler_.pod_changed(before, now);
  for (const PodPtr& side : {before, now})
    if (side) wake_holder(*side);
  wake_services(before, now);

  const bool new_to_us = now && (!before || !scheduler_.is_waiting(*before));
  if (new_to_us && scheduler_.is_waiting(*now)) scheduler_loop_.queue().add(now->metadata.key());
  const bool held = before && !before->spec.node_name.empty() && !ended(*before);
  if (held && (!now || ended(*now))) wake_waiting_pods();
  const bool homeless = now && !before && !now->spec.node_name.empty() &&
                        !caches_.nodes.find({"", now->spec.node_name});
  if (homeless) node_loop_.queue().add({"", now->spec.node_name});
}

// The workload that owns it, or all that might want to.
void Controllers::wake_holder(const Pod& pod) {
  const kube::ObjectMeta& metadata = pod.metadata;
  const kube::OwnerReference* const holder = metadata.controller_owner();
  if (holder == nullptr) {
    if (!metadata.labels.empty()) wake_adopters(metadata.ns);
    return;
  }
  const auto loop = holders_.find(holder->kind);
  if (loop != holders_.end()) loop->second->queue().add({metadata.ns, holder->name});
}

void Controllers::wake_adopters(const std::string& name_space) {
  for (const ReplicaSetPtr& set : caches_.replica_sets.by_index(kByNamespace, name_space))
    replica_set_loop_.queue().add(set->metadata.key());
  for (const auto& set : caches_.stateful_sets.all())
    if (set->metadata.ns == name_space) stateful_set_loop_.queue().add(set->metadata.key());
  for (const auto& set : caches_.daemon_sets.all())
    if (set->metadata.ns == name_space) daemon_set_loop_.queue().add(set->metadata.key());
}

void Controllers::wake_services(const PodPtr& before, const PodPtr& now) {
  const std::string& ns = (now ? now : before)->metadata.ns;
  for (const auto& service : caches_.services.by_index(kByNamespace, ns)) {
    const bool concerned =
        (before && selects(*service, *before)) || (now && selects(*service, *now));
    if (concerned) slice_loop_.queue().add(service->metadata.key());
  }
}

void Controllers::set_changed(const ReplicaSetPtr& before, const ReplicaSetPtr& now) {
  const kube::ObjectMeta& metadata = (now ? now : before)->metadata;
  replica_set_loop_.queue().add(metadata.key());
  if (const kube::OwnerReference* const holder = metadata.controller_owner()) {
    deployment_loop_.queue().add({metadata.ns, holder->name});
    return;
  }
  for (const auto& deployment : caches_.deployments.by_index(kByNamespace, metadata.ns))
    deployment_loop_.queue().add(deployment->metadata.key());
}

void Controllers::node_changed(const NodePtr& before, const NodePtr& now) {
  node_loop_.queue().add((now ? now : before)->metadata.key());
  if (before && now && offers_the_same(*before, *now)) return;
  if (now) wake_waiting_pods();
  for (const auto& set : caches_.daemon_sets.all())
    daemon_set_loop_.queue().add(set->metadata.key());
}

void Controllers::slice_changed(const SlicePtr& before, const SlicePtr& now) {
  const kube::ObjectMeta& metadata = (now ? now : before)->metadata;
  const std::string service(metadata.label(kube::kServiceNameLabel));
  if (!service.empty() && metadata.label(kManagedByLabel) == kSliceController)
    slice_loop_.queue().add({metadata.ns, service});
}

void Controllers::wake_waiting_pods() {
  for (const PodPtr& pod : caches_.pods.by_index(kByNode, ""))
    if (scheduler_.is_waiting(*pod)) scheduler_loop_.queue().add(pod->metadata.key());
}

}  // namespace dynamod::controllers::builtin
