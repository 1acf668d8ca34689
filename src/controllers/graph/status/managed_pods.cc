// Counting pods by their label.
#include "controllers/graph/status/managed_pods.h"

#include "kinds/names.h"

namespace dynamod::controllers::graph {

ManagedPods::~ManagedPods() {
  for (const auto& [key, count] : counts_) show(key.first, key.second, -count);
}

void ManagedPods::changed(const kube::ObjectMeta* before, const kube::ObjectMeta* now) {
  const bool counts_as_before =
      before != nullptr && now != nullptr &&
      before->label(kinds::kComponentTypeLabel) == now->label(kinds::kComponentTypeLabel);
  if (counts_as_before) return;  // most changes are of the status
  if (before != nullptr) add(*before, -1);
  if (now != nullptr) add(*now, 1);
}

void ManagedPods::add(const kube::ObjectMeta& pod, int change) {
  const std::string component_type(pod.label(kinds::kComponentTypeLabel));
  if (component_type.empty()) return;
  counts_[{component_type, pod.ns}] += change;
  show(component_type, pod.ns, change);
}

void ManagedPods::show(const std::string& component_type, const std::string& name_space,
                       int change) {
  metrics_
      .gauge("dynamo_operator_managed_pods_total", "Pods of graphs.",
             {{"component_type", component_type}, {"namespace", name_space}})
      .add(change);
}

}  // namespace dynamod::controllers::graph
