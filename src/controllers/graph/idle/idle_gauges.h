// Reports the idle state of each base model as a gauge.
#pragma once

#include <map>
#include <vector>

#include "base/metrics.h"
#include "controllers/graph/idle/idle_plan.h"

namespace dynamod::controllers::graph {

// The series end with the object, so that an operator that has stopped leading reports none.
class IdleGauges {
 public:
  // `metrics` must outlive the object.
  explicit IdleGauges(Metrics& metrics) : metrics_(metrics) {}

  ~IdleGauges();
  IdleGauges(const IdleGauges&) = delete;
  IdleGauges& operator=(const IdleGauges&) = delete;

  // Replaces the graph's series. An empty plan removes them.
  void show(const kube::ObjectKey& graph, const IdlePlan& plan);

 private:
  Metrics& metrics_;
  std::map<kube::ObjectKey, std::vector<MetricLabels>> shown_;
};

}  // namespace dynamod::controllers::graph
