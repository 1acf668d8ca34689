// Indexes, and one way to look at typed and untyped copies.
#include "controllers/graph/caches.h"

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
  adapters.add_index(kByOwner, owner_uid<kinds::DynamoGraphDeploymentScalingAdapter>);
  graphs.add_index(kBySharedAccount, [](const kinds::DynamoGraphDeployment& graph) {
    std::vector<std::string> values;
    for (const std::string_view type : {kinds::kPlanner, kinds::kEpp})
      if (has_component_of(graph, type)) values.push_back((graph.metadata.ns + "/").append(type));
    return values;
  });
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
