#include "controllers/graph/idle/idle_gauges.h"

#include <string>
#include <utility>

namespace dynamod::controllers::graph {

namespace {

constexpr const char* kIdleGauge = "dynamod_idle_base_model";

}  // namespace

IdleGauges::~IdleGauges() {
  for (const auto& [graph, series] : shown_) {
    for (const MetricLabels& labels : series) metrics_.remove_gauge(kIdleGauge, labels);
  }
}

void IdleGauges::show(const kube::ObjectKey& graph, const IdlePlan& plan) {
  using enum kinds::IdleState;
  for (const MetricLabels& labels : shown_[graph]) metrics_.remove_gauge(kIdleGauge, labels);
  shown_.erase(graph);
  for (const IdlePlan::Base& base : plan.bases) {
    for (const kinds::IdleState state : {kIdle, kWaking, kStarting, kWakeFailed}) {
      MetricLabels labels{{"namespace", graph.ns},
                          {"graph", graph.name},
                          {"base_model", base.name},
                          {"state", std::string(to_string(state))}};
      metrics_
          .gauge("dynamod_idle_base_model",
                 "1 while the workers of a base model are in this state.", labels)
          .set(base.step.state == state ? 1 : 0);
      shown_[graph].push_back(std::move(labels));
    }
  }
}

}  // namespace dynamod::controllers::graph
