// Indexes, and one way to look at typed and untyped copies.
#include "controllers/graph/caches.h"

#include "controllers/graph/generations/observed_workers.h"
#include "controllers/graph/render/render_graph.h"
#include "kube/encode.h"

namespace dynamod::controllers::graph {

namespace {

client::ListQuery all_of(const std::string& name_space) {
  return {.ns = name_space, .label_selector = "", .field_selector = ""};
}

template <class T>
ChildPtr as_child(const std::shared_ptr<const T>& object) {
  if (!object) return nullptr;
  return std::make_shared<const Child>(
      Child{.metadata = object->metadata, .spec = kube::to_json(object->spec)});
}

}  // namespace

Caches::Caches(const runtime::InformerServices& services, const std::string& name_space)
    : graphs(services, all_of(name_space)),
      components(services, all_of(name_space)),
      adapters(services, all_of(name_space)),
      children(services, name_space) {
  components.add_index(kByOwner, owner_uid<kinds::DynamoComponentDeployment>);
  components.add_index(kByFormerGraph, [](const kinds::DynamoComponentDeployment& component) {
    const kube::ObjectMeta& meta = component.metadata;
    if (meta.controller_owner() != nullptr || meta.annotation(kSource).empty())
      return std::vector<std::string>();
    return std::vector{kube::ObjectKey{meta.ns, place_of(component).graph}.text()};
  });
  adapters.add_index(kByOwner, owner_uid<kinds::DynamoGraphDeploymentScalingAdapter>);
  graphs.add_index(kByOtherNamespace, other_namespaces);
  graphs.add_index(kBySharedAccount, [](const kinds::DynamoGraphDeployment& graph) {
    std::vector<std::string> values;
    for (const std::string_view type : {kinds::kPlanner, kinds::kEpp})
      if (has_component_of(graph, type)) values.push_back((graph.metadata.ns + "/").append(type));
    return values;
  });
}

kinds::ReplicaCounts Caches::scaled_replicas(const kinds::DynamoGraphDeployment& graph) const {
  kinds::ReplicaCounts counts;
  for (const kinds::Component& component : graph.spec.components) {
    // A picker's count has a limit, which only the graph's validation enforces.
    if (!component.scaling_adapter || component.type == kinds::kEpp) continue;
    const auto adapter =
        adapters.find({graph.metadata.ns, object_name(graph.metadata.name, component.name)});
    if (!adapter || adapter->metadata.deleting()) continue;
    const kube::OwnerReference* owner = adapter->metadata.controller_owner();
    const auto& target = adapter->spec.dgd_ref;
    if ((owner == nullptr || owner->uid == graph.metadata.uid) &&
        target.name == graph.metadata.name && target.component_name == component.name)
      counts.emplace(component.name, adapter->spec.replicas);
  }
  return counts;
}

ChildPtr Caches::find(const kube::ResourceType& type, const kube::ObjectKey& key) const {
  if (type == kinds::DynamoComponentDeployment::kType) return as_child(components.find(key));
  if (type == kinds::DynamoGraphDeploymentScalingAdapter::kType)
    return as_child(adapters.find(key));
  return children.find(type, key);
}

void Caches::note_write(const kube::ResourceType& type, const json::value& written) {
  if (type == kinds::DynamoComponentDeployment::kType) {
    components.note_write(written);
  } else if (type == kinds::DynamoGraphDeploymentScalingAdapter::kType) {
    adapters.note_write(written);
  } else {
    children.note_write(type, written);
  }
}

}  // namespace dynamod::controllers::graph
