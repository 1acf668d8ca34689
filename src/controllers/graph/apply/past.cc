// Choosing, and reading the annotations.
#include "controllers/graph/apply/past.h"

#include <algorithm>
#include <tuple>

#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {

namespace {

// Where Dynamo's operator writes which hash serves.
constexpr std::string_view kHashAnnotations[] = {"nvidia.com/current-worker-hash-v2",
                                                 "nvidia.com/current-worker-hash"};

bool has_serving_hash(const kinds::DynamoGraphDeployment& graph, const std::string& object) {
  return std::ranges::any_of(kHashAnnotations, [&](std::string_view annotation) {
    const std::string_view hash = graph.metadata.annotation(annotation);
    return !hash.empty() && object.ends_with("-" + std::string(hash));
  });
}

std::string component_of(const kinds::DynamoComponentDeployment& deployment) {
  return deployment.spec.name.empty() ? std::string(deployment.metadata.label(kComponentLabel))
                                      : deployment.spec.name;
}

// The best is the greatest.
auto rank(const kinds::DynamoGraphDeployment& graph, const ComponentPtr& deployment) {
  const kube::ObjectMeta& meta = deployment->metadata;
  return std::tuple(!meta.deleting(), !meta.annotation(kSource).empty(),
                    has_serving_hash(graph, meta.name),
                    meta.creation_timestamp.value_or(WallTime{}), meta.name);
}

}  // namespace

GraphPast look_back(const kinds::DynamoGraphDeployment& graph,
                    const std::vector<ComponentPtr>& owned) {
  GraphPast past;
  for (const ComponentPtr& deployment : owned) {
    const std::string name = component_of(*deployment);
    const bool wanted = std::ranges::find(graph.spec.components, name, &kinds::Component::name) !=
                        graph.spec.components.end();
    ComponentPtr& chosen = past.chosen[name];
    const bool better = wanted && (!chosen || rank(graph, chosen) < rank(graph, deployment));
    ComponentPtr other = better ? std::exchange(chosen, deployment) : deployment;
    if (other) past.surplus.push_back(std::move(other));
  }
  std::erase_if(past.chosen, [](const auto& entry) { return !entry.second; });
  return past;
}

ComponentPast past_of(const kinds::DynamoGraphDeployment& graph,
                      const kinds::DynamoComponentDeployment& deployment) {
  const kube::Labels annotations = kinds::template_annotations(deployment.spec.pod_template);
  const auto restarted = annotations.find(kRestartAt);
  const bool ours = !deployment.metadata.annotation(kSource).empty();
  return {.object = deployment.metadata.name,
          .restarted_by = restarted == annotations.end() ? "" : restarted->second,
          .adopt = !ours && graph.status.observed_generation == graph.metadata.generation,
          .adopted_source = std::string(deployment.metadata.annotation(kAdopted))};
}

}  // namespace dynamod::controllers::graph
