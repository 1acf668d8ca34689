// Names that follow from other names.
#include "controllers/graph/names.h"

#include <algorithm>

#include "base/text/hash.h"

namespace dynamod::controllers::graph {

Place place_of(const kinds::DynamoComponentDeployment& deployment) {
  const kube::ObjectMeta& meta = deployment.metadata;
  const std::string_view graph = meta.label(kinds::kGraphDeploymentLabel);
  Place place;
  place.ns = meta.ns;
  place.object = meta.name;
  place.graph = graph.empty() ? meta.name : std::string(graph);
  place.component = deployment.spec.name.empty() ? meta.name : deployment.spec.name;
  place.dynamo_namespace = dynamo_namespace(place.ns, place.graph, deployment.spec);
  if (kinds::is_worker_type(deployment.spec.type))
    place.worker_suffix = meta.annotation(kWorkerSuffix);
  return place;
}

std::string dynamo_namespace(const std::string& ns, const std::string& graph,
                             const kinds::Component& component) {
  return component.global_dynamo_namespace ? "dynamo" : ns + "-" + graph;
}

std::string object_name(std::string_view graph, std::string_view component) {
  std::string name(graph);
  name += '-';
  for (const char c : component)
    name += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return name;
}

std::string service_name(std::string object) {
  std::ranges::replace(object, '.', '-');
  return object;
}

std::string short_name(std::string_view name, std::size_t size_max) {
  if (name.size() <= size_max) return std::string(name);
  const std::string tail = "-" + sha256_hex(name).substr(0, 8);
  return std::string(name.substr(0, size_max - tail.size())) + tail;
}

}  // namespace dynamod::controllers::graph
