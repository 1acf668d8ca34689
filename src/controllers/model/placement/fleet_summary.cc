#include "controllers/model/placement/fleet_summary.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "kinds/model/reasons.h"
#include "kinds/worker/dynamo_pod.h"

namespace dynamod::controllers::model {

namespace {

template <class Test>
bool any_answering(const Fleet& fleet, Test test) {
  return std::ranges::any_of(fleet.workers(),
                             [&](const WorkerView& one) { return one.answers() && test(one); });
}

bool has_trait(const Fleet& fleet, bool worker::WorkerTraits::* trait) {
  return any_answering(fleet, [&](const WorkerView& one) { return one.traits.*trait; });
}

Obstacle no_gateway(std::string_view need) {
  return {word_of(kinds::Reason::kNoGateway),
          fmt::format("{}: add the annotation {}: \"true\" to the graph, or run "
                      "`dynamod gateway` in front of workers with agents",
                      need, kinds::kGatewayAnnotation)};
}

std::optional<Obstacle> demand_obstacle(const Occupancy& occupancy, bool has_answer) {
  const Fleet& fleet = occupancy.fleet;
  if (has_answer && !has_trait(fleet, &worker::WorkerTraits::has_agent))
    return no_gateway("OnDemand needs agents and a gateway, and no worker has an agent");
  if (has_answer && !has_trait(fleet, &worker::WorkerTraits::has_gateway))
    return no_gateway("OnDemand needs a gateway, and none is connected to the workers");
  const auto can_load = [](const WorkerView& one) {
    return one.traits.has_agent && one.is_usable() && one.pod_ready;
  };
  if (!any_answering(fleet, can_load)) {
    return Obstacle{word_of(kinds::Reason::kNoReadyEndpoints),
                    "No worker of the base model is ready to load the adapter: check their pods"};
  }
  const auto has_free_slot = [&](const WorkerView& one) {
    return can_load(one) && occupancy.free_slots(one) > 0;
  };
  if (any_answering(fleet, has_free_slot)) return std::nullopt;
  return Obstacle{word_of(kinds::Reason::kCapacityExceeded),
                  "All models and kept copies take every host slot of every worker: add workers, "
                  "raise their host slots, or keep fewer copies"};
}

}  // namespace

FleetSummary summarize_fleet(const Occupancy& occupancy,
                             const std::optional<std::vector<PodPtr>>& frontends) {
  const Fleet& fleet = occupancy.fleet;
  FleetSummary summary{.has_endpoints = !fleet.groups().empty(),
                       .has_answer = std::ranges::any_of(fleet.workers(), &WorkerView::answers),
                       .has_dynamo = any_answering(fleet, std::mem_fn(&WorkerView::is_dynamo)),
                       .holds_versions = !any_answering(
                           fleet, [](auto& one) { return !one.traits.holds_versions; })};
  const bool has_gateway = has_trait(fleet, &worker::WorkerTraits::has_gateway);
  summary.on_demand_obstacle = demand_obstacle(occupancy, summary.has_answer);
  std::set<std::string_view> graphs;
  for (const WorkerView& one : fleet.workers()) {
    if (!one.graph.empty()) graphs.insert(one.graph);
    // The stored statuses may depend on the earlier answers of an agent.
    const bool may_regain_gateway = one.predates_process && one.awaits_gateway && !has_gateway;
    const bool may_help = one.is_awaited() ? one.is_unknown_agent() || !summary.has_answer
                                           : one.answers() && may_regain_gateway;
    summary.is_provisional |= summary.on_demand_obstacle && may_help;
  }
  if (!summary.has_answer) return summary;

  // A gateway chooses among plain engines itself, and leaves Dynamo's workers to their frontend.
  const bool needs_frontend = summary.has_dynamo || !has_gateway;
  if (needs_frontend && !frontends && !graphs.empty()) {
    summary.is_provisional = true;
    return summary;
  }
  bool has_good_frontend = false;
  for (const PodPtr& pod : needs_frontend&& frontends ? *frontends : std::vector<PodPtr>()) {
    const auto graph = graphs.find(pod->metadata.label(kinds::kGraphDeploymentLabel));
    if (graph == graphs.end() || kube::terminating(*pod)) continue;
    const kinds::FrontendFault fault = kinds::frontend_fault(pod->spec);
    has_good_frontend |= fault == kinds::FrontendFault::kNone;
    if (fault == kinds::FrontendFault::kNone || !summary.has_dynamo || summary.replicas_obstacle)
      continue;
    summary.replicas_obstacle = {
        word_of(kinds::Reason::kFrontendMisconfigured),
        fmt::format("A frontend of graph {} {}", *graph, kinds::frontend_fault_text(fault))};
  }
  if (!summary.has_dynamo && !has_gateway && !has_good_frontend) {
    summary.replicas_obstacle =
        no_gateway("Replicas needs a gateway, and none is connected to the workers");
  }
  summary.replicas_routing = Routing::kPresent;
  if (summary.has_dynamo && !has_good_frontend) summary.replicas_routing = Routing::kAssumed;
  if (summary.replicas_obstacle) summary.replicas_routing = Routing::kMissing;

  const bool can_load = has_gateway && has_trait(fleet, &worker::WorkerTraits::has_agent);
  summary.on_demand_routing = can_load ? summary.replicas_routing : Routing::kMissing;
  if (!summary.on_demand_obstacle) summary.on_demand_obstacle = summary.replicas_obstacle;
  return summary;
}

}  // namespace dynamod::controllers::model
