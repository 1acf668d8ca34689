#include "controllers/graph/weights/weights_rollout.h"

#include "controllers/graph/names.h"
#include "kinds/graph/pod_template.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::graph {

kube::Labels with_weights_rollout(kube::Labels annotations) {
  const auto surge = annotations.find(kMaxSurge);
  if (surge == annotations.end() || (surge->second != "0" && surge->second != "0%"))
    annotations.emplace(kMaxUnavailable, "0");
  return annotations;
}

std::set<std::string> managed_models(const kinds::Component& worker) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(worker.pod_template)};
  const std::string_view value = pod.annotation(weights::kAnnotation);
  const auto references = weights::parse_references(value);
  std::set<std::string> models;
  if (!references || value == "false") return models;
  for (const weights::Reference& reference : *references) models.insert(reference.name);
  return models;
}

}  // namespace dynamod::controllers::graph
