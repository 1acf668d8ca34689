// The series are made for each scrape, so that those of past reasons and deleted pods disappear.
#include "gateway/workers/sick_report.h"

#include <utility>

#include "base/context.h"

namespace dynamod::gateway {

namespace {

std::string explanation_of(const Sickness& sickness) {
  switch (sickness.reason) {
    case SickReason::kUnreachable:
      return "its agent does not answer; check the pod and the network";
    case SickReason::kDenied:
      return "its agent refuses the gateway's token; see the agent's log";
    case SickReason::kNotReady:
      return "its engine is down or restarting; see the engine's log";
    case SickReason::kStalled:
      return "its engine has stopped making progress; see the engine's log, or delete the pod";
    case SickReason::kSuspect:
      return "its engine has work and shows no progress; it is hung, or in a long prefill";
    case SickReason::kErrors:
      return "it fails requests that other workers answer; see the engine's log";
    case SickReason::kModelErrors:
      return "it fails the requests for " +
             (sickness.adapter.empty() ? "the base model" : sickness.adapter) +
             "; see the engine's log";
    case SickReason::kLoadErrors:
      break;
  }
  return "it cannot load adapters that other workers load; see the agent's log";
}

}  // namespace

void SickReport::update(std::span<const WorkerHealth> all) {
  std::map<std::string, WorkerHealth> before = std::exchange(workers_, {});
  for (const WorkerHealth& one : all) {
    const std::string& pod = one.worker->pod.name;
    workers_.emplace(pod, one);
    if (before[pod].sickness == one.sickness) continue;
    if (one.sickness) {
      log_.warning("A worker is sick", {{"pod", pod},
                                        {"reason", std::string(to_string(one.sickness->reason))},
                                        {"cause", explanation_of(*one.sickness)}});
    } else {
      log_.info("A worker no longer counts as sick", {{"pod", pod}});
    }
  }
}

std::string SickReport::metrics_text() const {
  Metrics metrics;
  for (const auto& [pod, one] : workers_) {
    const std::string reason(one.sickness ? to_string(one.sickness->reason) : "none");
    GaugeMetric gauge =
        metrics.gauge("dynamod_gateway_sick_worker", "1 while requests avoid the worker.",
                      {{"worker", pod}, {"base_model", one.worker->pod.base}, {"reason", reason}});
    gauge.set(one.sickness ? 1 : 0);
  }
  return metrics.text();
}

}  // namespace dynamod::gateway
