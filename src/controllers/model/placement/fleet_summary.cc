// The requirements of each policy, and the messages that name what is missing.
#include "controllers/model/placement/fleet_summary.h"

#include <algorithm>
#include <cctype>
#include <ranges>
#include <set>

#include <fmt/format.h>

namespace dynamod::controllers::model {

namespace {

constexpr std::string_view kLoraVariable = "DYN_LORA_ENABLED";
constexpr std::string_view kAllocationVariable = "DYN_LORA_ALLOCATION_ENABLED";

enum class Switch : std::uint8_t { kUnset, kOn, kOff, kUnreadable };

Switch read_switch(const kube::Container& container, std::string_view name) {
  const auto sets_it = [&](const std::string& word) { return word.contains(name); };
  if (std::ranges::any_of(container.command, sets_it) ||
      std::ranges::any_of(container.args, sets_it))
    return Switch::kUnreadable;
  for (const kube::EnvVar& variable : std::views::reverse(container.env)) {
    if (variable.name != name) continue;
    std::string value = variable.value.str();
    if (value.empty() || value.contains("$(")) return Switch::kUnreadable;
    for (char& c : value) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    const bool is_on = value == "true" || value == "1" || value == "on" || value == "yes";
    return is_on ? Switch::kOn : Switch::kOff;
  }
  return Switch::kUnset;
}

// What the workers that have answered say.
struct FleetFacts {
  std::set<std::string_view> graphs;
  bool awaits_answer = false;
  bool awaits_old_agent = false;  // the stored statuses may depend on its earlier answers
  bool awaits_gateway = false;
  bool has_gateway = false;
  bool has_agent = false;        // one that loads on demand
  bool has_ready_agent = false;  // likewise
  bool has_free_slot = false;    // on a ready agent
};

FleetFacts gather_facts(const Occupancy& occupancy, FleetSummary& summary) {
  FleetFacts facts;
  summary.has_endpoints = !occupancy.fleet.groups().empty();
  summary.holds_versions = true;
  for (const FleetWorker& worker : occupancy.fleet.workers()) {
    if (!worker.graph.empty()) facts.graphs.insert(worker.graph);
    const bool is_awaited = worker.list_state == ListState::kAwaited;
    facts.awaits_answer |= is_awaited;
    facts.awaits_old_agent |= is_awaited && worker.is_unknown_agent;
    if (worker.list_state != ListState::kListed) continue;
    summary.has_answer = true;
    summary.has_dynamo |= worker.is_dynamo;
    summary.holds_versions &= worker.traits.holds_versions;
    facts.awaits_gateway |= worker.awaits_gateway;
    facts.has_gateway |= worker.traits.has_gateway;
    if (!worker.traits.loads_on_demand) continue;
    facts.has_agent = true;
    if (!worker.is_usable() || !worker.member.ready) continue;
    facts.has_ready_agent = true;
    facts.has_free_slot =
        facts.has_free_slot || worker.host_slots == 0 ||
        occupancy.demand.all_models + occupancy.ledger.slots_taken(worker.pod_uid()) <
            worker.host_slots;
  }
  return facts;
}

struct FrontendFacts {
  bool has_good = false;
  std::optional<Obstacle> fault;
};

FrontendFacts check_frontends(const std::vector<PodPtr>& frontends,
                              const std::set<std::string_view>& graphs) {
  FrontendFacts facts;
  for (const PodPtr& pod : frontends) {
    const std::string_view graph = pod->metadata.label(kinds::kGraphDeploymentLabel);
    if (!graphs.contains(graph) || kube::terminating(*pod)) continue;
    if (routes_to_holders(*pod)) {
      facts.has_good = true;
    } else if (!facts.fault) {
      facts.fault = Obstacle{
          "FrontendMisconfigured",
          fmt::format("A frontend of graph {} sends requests to workers that do not hold the "
                      "adapter: set {}=true and {}=false in its env",
                      graph, kLoraVariable, kAllocationVariable)};
    }
  }
  return facts;
}

Obstacle no_gateway(std::string_view need) {
  return {"NoGateway", fmt::format("{}: add the annotation {}: \"true\" to the graph, or run "
                                   "`dynamod gateway` in front of workers with agents",
                                   need, kinds::kGatewayAnnotation)};
}

std::optional<Obstacle> demand_obstacle(const FleetFacts& facts, const FleetSummary& summary) {
  if (summary.has_answer && !facts.has_agent)
    return no_gateway("OnDemand needs agents and a gateway, and no worker has such an agent");
  if (summary.has_answer && !facts.has_gateway)
    return no_gateway("OnDemand needs a gateway, and none is connected to the workers");
  if (!facts.has_ready_agent) {
    return Obstacle{"NoReadyEndpoints",
                    "No worker of the base model is ready to load the adapter: check their pods"};
  }
  if (facts.has_free_slot) return std::nullopt;
  return Obstacle{"CapacityExceeded",
                  "All models and kept copies take every host slot of every worker: add workers, "
                  "raise their host slots, or keep fewer copies"};
}

}  // namespace

bool routes_to_holders(const kube::Pod& frontend) {
  return std::ranges::any_of(frontend.spec.containers, [](const kube::Container& container) {
    const Switch lora = read_switch(container, kLoraVariable);
    const Switch allocation = read_switch(container, kAllocationVariable);
    return (lora == Switch::kOn || lora == Switch::kUnreadable) &&
           (allocation == Switch::kOff || allocation == Switch::kUnreadable);
  });
}

FleetSummary summarize_fleet(const Occupancy& occupancy,
                             const std::optional<std::vector<PodPtr>>& frontends) {
  FleetSummary summary;
  const FleetFacts facts = gather_facts(occupancy, summary);
  summary.on_demand_obstacle = demand_obstacle(facts, summary);
  summary.is_provisional =
      summary.on_demand_obstacle &&
      (facts.awaits_old_agent || (facts.awaits_answer && !summary.has_answer) ||
       (facts.awaits_gateway && !facts.has_gateway));
  if (!summary.has_answer) return summary;

  // A gateway chooses among plain engines itself, and leaves Dynamo's workers to their frontend.
  const bool needs_frontend = summary.has_dynamo || !facts.has_gateway;
  if (needs_frontend && !frontends && !facts.graphs.empty()) {
    summary.is_provisional = true;
    return summary;
  }
  const FrontendFacts seen =
      needs_frontend && frontends ? check_frontends(*frontends, facts.graphs) : FrontendFacts{};
  if (summary.has_dynamo && seen.fault) {
    summary.replicas_obstacle = seen.fault;
  } else if (!summary.has_dynamo && !facts.has_gateway && !seen.has_good) {
    summary.replicas_obstacle =
        no_gateway("Replicas needs a gateway, and none is connected to the workers");
  }
  summary.replicas_routing = Routing::kPresent;
  if (summary.has_dynamo && !seen.has_good) summary.replicas_routing = Routing::kAssumed;
  if (summary.replicas_obstacle) summary.replicas_routing = Routing::kMissing;

  const bool can_load = facts.has_agent && facts.has_gateway;
  summary.on_demand_routing = can_load ? summary.replicas_routing : Routing::kMissing;
  if (!summary.on_demand_obstacle) summary.on_demand_obstacle = summary.replicas_obstacle;
  return summary;
}

}  // namespace dynamod::controllers::model
