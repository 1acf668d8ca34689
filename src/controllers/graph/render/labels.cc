// The keys, and who wins.
#include "controllers/graph/render/labels.h"

#include "controllers/graph/weights/weights_choice.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {

namespace {

void set(kube::Labels& labels, std::string_view key, std::string_view value) {
  labels.insert_or_assign(std::string(key), std::string(value));
}

bool has_value(const kube::Labels& labels, std::string_view key, std::string_view value) {
  const auto found = labels.find(key);
  return found != labels.end() && found->second == value;
}

}  // namespace

ComponentLabels component_labels(const kinds::DynamoComponentDeployment& deployment,
                                 const Place& place) {
  const kinds::Component& component = deployment.spec;
  ComponentLabels result;
  result.annotations = kinds::template_annotations(component.pod_template);
  result.annotations.erase(std::string(kOriginVersion));
  result.deployment = kinds::template_labels(component.pod_template);
  result.deployment.insert(deployment.metadata.labels.begin(), deployment.metadata.labels.end());
  if (component.model_ref) {
    set(result.deployment, kinds::kBaseModelHashLabel,
        lora::base_model_hash(component.model_ref->name));
    set(result.annotations, kinds::kBaseModelAnnotation, component.model_ref->name);
  }
  if (component.type == kinds::kPrefill || component.type == kinds::kDecode)
    set(result.deployment, kinds::kSubComponentTypeLabel, component.type);
  set(result.deployment, kComponentLabel, place.component);
  set(result.deployment, kDynamoNamespaceLabel, short_name(place.dynamo_namespace));
  set(result.deployment, kinds::kGraphDeploymentLabel, place.graph);

  result.service = result.deployment;
  result.pods = result.deployment;
  if (!component.type.empty()) set(result.pods, kinds::kComponentTypeLabel, component.type);
  set(result.pods, kinds::kSelectorLabel, place.object);
  if (!place.worker_suffix.empty())
    set(result.pods, kWorkerHashLabel, short_name(place.worker_suffix));
  if (has_managed_weights(component)) set(result.pods, weights::kPodLabel, "true");
  if (!has_value(result.annotations, kEnableMetrics, "false"))
    set(result.pods, kMetricsEnabledLabel, "true");
  if (discovery_of(result.annotations) != Discovery::kNone) {
    for (kube::Labels* labels : {&result.service, &result.pods}) {
      set(*labels, kDiscoveryBackend, "kubernetes");
      set(*labels, kDiscoveryEnabledLabel, "true");
    }
  }

  set(result.selector, kComponentLabel, place.component);
  set(result.selector, kDynamoNamespaceLabel, short_name(place.dynamo_namespace));
  if (!component.type.empty()) set(result.selector, kinds::kComponentTypeLabel, component.type);
  return result;
}

}  // namespace dynamod::controllers::graph
