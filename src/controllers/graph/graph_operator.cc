// Start, end, and the wiring from changes to queues.
#include "controllers/graph/graph_operator.h"

#include <utility>

#include "controllers/graph/apply/extensions.h"

namespace dynamod::controllers::graph {

namespace {

// Most of each is waiting for the API server, which takes a second for a Service when many are
// made.
constexpr unsigned kReconcilesAtOnce = 64;
constexpr Duration kProbeRetry = std::chrono::seconds(5);

runtime::InformerServices informer_services(const GraphOperator::Services& services) {
  return {services.context(), services.client};
}

runtime::ControllerOptions named(std::string resource_type, std::string log_key) {
  runtime::ControllerOptions options;
  options.resource_type = std::move(resource_type);
  options.log_key = std::move(log_key);
  options.concurrent = kReconcilesAtOnce;
  return options;
}

}  // namespace

GraphOperator::GraphOperator(Services services, GraphOperatorOptions options)
    : services_(services),
      caches_(informer_services(services), options.name_space),
      applier_({services.executor, services.faults, services.client, caches_}),
      demand_(services.context(), services.gateways,
              [this](const kube::ObjectKey& graph) { graphs_.queue().add(graph); }),
      graph_reconciler_({services.context(), services.client, services.events, caches_, applier_},
                        options.agent_image, std::move(options.frontend_callers),
                        std::move(options.serving_facts), demand_),
      component_reconciler_(
          {services.context(), services.client, services.events, caches_, applier_},
          {.infrastructure = std::move(options.infrastructure),
           .ingress = std::move(options.ingress),
           .agent_image = std::move(options.agent_image),
           .agent_auth = std::move(options.agent_auth),
           .platform = {.has_ipv6_pods = options.has_ipv6_pods}}),
      adapter_reconciler_(
          {services.context(), services.client, services.events, caches_, applier_}),
      graphs_(services.context(), graph_reconciler_, named("DynamoGraphDeployment", "graph")),
      components_(services.context(), component_reconciler_,
                  named("DynamoComponentDeployment", "component")),
      adapters_(services.context(), adapter_reconciler_,
                named("DynamoGraphDeploymentScalingAdapter", "adapter")),
      managed_pods_(services.metrics),
      tasks_(services.executor) {
  connect();
}

void GraphOperator::connect() {
  caches_.graphs.on_change(
      [this](const GraphPtr& before, const GraphPtr& now) { graph_changed(before, now); });
  caches_.components.on_change([this](const ComponentPtr& before, const ComponentPtr& now) {
    component_changed(before, now);
  });
  caches_.adapters.on_change(
      [this](const AdapterPtr& before, const AdapterPtr& now) { adapter_changed(before, now); });
  caches_.children.on_change([this](const kube::ResourceType& type, const ChildPtr& before,
                                    const ChildPtr& now) { child_changed(type, before, now); });
  caches_.children.pods.on_change([this](const auto& before, const auto& now) {
    const kube::ObjectMeta& meta = (now ? now : before)->metadata;
    const kube::ObjectKey workload{meta.ns, std::string(meta.label(kinds::kSelectorLabel))};
    components_.queue().add(workload);
    if (const auto graph = graph_of_gateway(workload)) graphs_.queue().add(*graph);
    managed_pods_.changed(before ? &before->metadata : nullptr, now ? &now->metadata : nullptr);
  });
  caches_.children.group_pods.on_change([this](const auto& before, const auto& now) {
    const kube::ObjectKey key = set_of_pod((now ? now : before)->metadata);
    if (const ChildPtr set = caches_.children.find(kLeaderWorkerSets, key))
      wake_owners(set->metadata);
    managed_pods_.changed(before ? &before->metadata : nullptr, now ? &now->metadata : nullptr);
  });
  caches_.graphs.on_contact([this](const auto& /*contact*/) { contact_changed_.notify_all(); });
}

void GraphOperator::start() {
  caches_.graphs.start();
  caches_.components.start();
  caches_.adapters.start();
  tasks_.spawn("start graph controllers", begin());
}

bool GraphOperator::has_kinds() const {
  return caches_.graphs.contact().state != runtime::Contact::State::kAbsent;
}

// Nothing is decided before everything has been seen once. Without the kinds nothing else is
// watched.
Async<> GraphOperator::begin() {
  while (!caches_.graphs.synced()) {
    co_await caches_.graphs.wait_synced();
    if (!caches_.graphs.synced()) co_await contact_changed_.wait();
  }
  caches_.children.start();
  for (const kube::ResourceType& extension :
       {kLeaderWorkerSets, kInferencePools, kDisruptionBudgets, kNetworkPolicies})
    tasks_.spawn("find " + extension.resource_name(), watch_if_installed(extension));
  co_await caches_.components.wait_synced();
  co_await caches_.adapters.wait_synced();
  co_await caches_.children.wait_synced();
  started_ = true;
  graphs_.start();
  components_.start();
  adapters_.start();
  contact_changed_.notify_all();
  services_.log.info("Watching DynamoGraphDeployments",
                     {{"graphs", std::to_string(caches_.graphs.size())},
                      {"components", std::to_string(caches_.components.size())}});
  co_return Result<>{};
}

// Even if no graph needs it now: objects of an earlier spec may be left to delete.
Async<> GraphOperator::watch_if_installed(kube::ResourceType extension) {
  while (true) {
    const Result<> watched = co_await caches_.children.watch_extension(extension);
    if (watched || needs_installation(watched.error())) co_return Result<>{};
    co_await services_.clock.sleep_for(kProbeRetry);
  }
}

void GraphOperator::graph_changed(const GraphPtr& before, const GraphPtr& now) {
  const kinds::DynamoGraphDeployment& graph = now ? *now : *before;
  graphs_.queue().add(graph.metadata.key());
  // By name, because an adapter from a backup has no owner.
  for (const kinds::Component& component : graph.spec.components) {
    if (component.scaling_adapter)
      adapters_.queue().add({graph.metadata.ns, object_name(graph.metadata.name, component.name)});
  }
}

void GraphOperator::component_changed(const ComponentPtr& before, const ComponentPtr& now) {
  const kube::ObjectMeta& meta = (now ? now : before)->metadata;
  if (!now) applier_.forget(kinds::DynamoComponentDeployment::kType, meta.key());
  components_.queue().add(meta.key());
  wake_owners(meta);
}

void GraphOperator::adapter_changed(const AdapterPtr& before, const AdapterPtr& now) {
  const kube::ObjectMeta& meta = (now ? now : before)->metadata;
  if (!now) applier_.forget(kinds::DynamoGraphDeploymentScalingAdapter::kType, meta.key());
  adapters_.queue().add(meta.key());
  if (!now) wake_owners(meta);
  if (before && now && before->spec != now->spec)
    graphs_.queue().add({meta.ns, now->spec.dgd_ref.name});
}

void GraphOperator::child_changed(const kube::ResourceType& type, const ChildPtr& before,
                                  const ChildPtr& now) {
  const kube::ObjectMeta& meta = (now ? now : before)->metadata;
  if (!now) applier_.forget(type, meta.key());
  wake_owners(meta);
}

void GraphOperator::wake_owners(const kube::ObjectMeta& meta) {
  for (const kube::OwnerReference& owner : meta.owner_references) {
    if (owner.kind == kinds::DynamoGraphDeployment::kType.kind)
      graphs_.queue().add({meta.ns, owner.name});
    if (owner.kind == kinds::DynamoComponentDeployment::kType.kind)
      components_.queue().add({meta.ns, owner.name});
    if (owner.kind != kDeployments.kind) continue;
    if (const auto graph = graph_of_gateway({meta.ns, owner.name})) graphs_.queue().add(*graph);
  }
}

Async<> GraphOperator::wait_settled(Duration limit) {
  while (!started_) co_await contact_changed_.wait();
  co_await components_.wait_idle(limit);
  co_await graphs_.wait_idle(limit);
  co_return Result<>{};
}

Task<> GraphOperator::finish(Duration limit) {
  const SteadyTime end = services_.clock.now() + limit;
  const auto left = [&] { return std::max(end - services_.clock.now(), Duration::zero()); };
  co_await graphs_.drain(left());
  co_await components_.drain(left());
  co_await adapters_.drain(left());
}

Task<> GraphOperator::stop() {
  co_await tasks_.stop();
  co_await graphs_.stop();
  co_await components_.stop();
  co_await adapters_.stop();
  co_await demand_.stop();
  co_await applier_.stop();
  co_await caches_.graphs.stop();
  co_await caches_.components.stop();
  co_await caches_.adapters.stop();
  co_await caches_.children.stop();
}

}  // namespace dynamod::controllers::graph
