// From the adapter to the graph, and back.
#include "controllers/graph/adapter_controller.h"

#include <algorithm>

#include <fmt/format.h>

#include "controllers/graph/multinode/group_templates.h"
#include "controllers/graph/names.h"

namespace dynamod::controllers::graph {

namespace {

// Its own, so that it owns one field of the graph and nothing else.
constexpr std::string_view kScalingManager = "dynamod-scaling-adapter";

std::int32_t pods_of(const kinds::DynamoGraphDeployment& graph, const std::string& component,
                     std::int32_t otherwise) {
  const auto found = graph.status.components.find(component);
  return found == graph.status.components.end() ? otherwise : found->second.replicas;
}

}  // namespace

Async<runtime::Requeue> AdapterController::reconcile(kube::ObjectKey key) {
  const AdapterPtr adapter = services_.caches.adapters.find(key);
  if (!adapter) statuses_.forget(key);
  if (!adapter || adapter->metadata.deleting()) co_return runtime::Requeue{};
  const std::string& name = adapter->spec.dgd_ref.component_name;
  const GraphPtr graph = services_.caches.graphs.find({key.ns, adapter->spec.dgd_ref.name});
  if (!graph || graph->metadata.deleting()) co_return runtime::Requeue{};
  const auto component = std::ranges::find(graph->spec.components, name, &kinds::Component::name);
  if (component == graph->spec.components.end() || !component->scaling_adapter)
    co_return runtime::Requeue{};

  const std::int32_t before = component->replicas.value_or(1);
  const std::int32_t wanted = adapter->spec.replicas;
  kinds::ScalingAdapterStatus status = adapter->status;
  if (before != wanted) {
    CO_CHECK(co_await scale(graph, name, wanted));
    status.last_scale_time = std::chrono::floor<std::chrono::seconds>(services_.clock.wall());
    services_.events.record(
        kube::reference_to(kinds::DynamoGraphDeploymentScalingAdapter::kType, adapter->metadata),
        runtime::EventType::kNormal, "Scaled",
        fmt::format("Scaled component {} from {} to {} replicas", name, before, wanted));
  }
  status.observed_generation = adapter->metadata.generation;
  status.replicas = pods_of(*graph, name, wanted);
  status.selector = fmt::format("{}={},{}={}", kComponentLabel, name, kinds::kGraphDeploymentLabel,
                                graph->metadata.name);
  // An autoscaler takes each selected pod for a replica.
  if (component->multinode) status.selector += fmt::format(",{}={}", kGroupRoleLabel, kLeaderRole);
  CO_CHECK(co_await statuses_.write(adapter, std::move(status), Urgency::kNow));
  co_return runtime::Requeue{};
}

// The uid keeps a graph that was deleted meanwhile from being made again. An apply removes what its
// manager has applied before and leaves out now, so it has the counts of all adapters.
Async<> AdapterController::scale(GraphPtr graph, std::string component, std::int32_t replicas) {
  const kube::ResourceType& type = kinds::DynamoGraphDeployment::kType;
  kinds::ReplicaCounts counts = services_.caches.scaled_replicas(*graph);
  counts.insert_or_assign(std::move(component), replicas);
  json::array components;
  for (const auto& [name, count] : counts)
    components.push_back(json::object{{"name", name}, {"replicas", count}});
  json::object annotations;
  annotations[kinds::kScaledReplicasAnnotation] = kinds::counts_text(counts);
  json::value patch{{"apiVersion", type.api_version()},
                    {"kind", type.kind},
                    {"metadata", json::object{{"name", graph->metadata.name},
                                              {"namespace", graph->metadata.ns},
                                              {"uid", graph->metadata.uid},
                                              {"annotations", std::move(annotations)}}},
                    {"spec", json::object{{"components", std::move(components)}}}};
  const client::ApplyOptions options{.subresource = "",
                                     .field_manager = std::string(kScalingManager)};
  CO_CHECK(co_await services_.client.apply(type, std::move(patch), options));
  co_return Result<>{};
}

}  // namespace dynamod::controllers::graph
