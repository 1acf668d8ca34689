// The gauge dynamo_operator_managed_pods_total: pods of graphs, by the type of their component.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "base/metrics.h"
#include "kube/metadata.h"

namespace dynamod::controllers::graph {

class ManagedPods {
 public:
  // `metrics` outlives it; its pods leave the gauge with it.
  explicit ManagedPods(Metrics& metrics) : metrics_(metrics) {}

  ManagedPods(const ManagedPods&) = delete;
  ManagedPods& operator=(const ManagedPods&) = delete;
  ~ManagedPods();

  // A pod came (`before` is null), changed, or went (`now` is null).
  void changed(const kube::ObjectMeta* before, const kube::ObjectMeta* now);

 private:
  void add(const kube::ObjectMeta& pod, int change);
  void show(const std::string& component_type, const std::string& name_space, int change);

  Metrics& metrics_;
  std::map<std::pair<std::string, std::string>, int> counts_;  // by component type and namespace
};

}  // namespace dynamod::controllers::graph
