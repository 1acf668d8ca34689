// What all placed models of a base model have in common: whether requests can find their copies,
// and whether a worker could load one on demand. Pure. The restart of one worker among several
// changes nothing here, because a change rewrites the status of every such model.
#pragma once

#include <optional>
#include <vector>

#include "controllers/model/placement/fleet.h"

namespace dynamod::controllers::model {

struct FleetSummary {
  bool has_endpoints = false;
  bool has_answer = false;  // some worker has listed its adapters
  bool has_dynamo = false;
  bool holds_versions = false;  // every worker that has answered does
  bool is_provisional = false;  // see PlacementView
  Routing replicas_routing = Routing::kUnknown;
  Routing on_demand_routing = Routing::kUnknown;
  std::optional<Obstacle> replicas_obstacle = {};
  std::optional<Obstacle> on_demand_obstacle = {};

  friend bool operator==(const FleetSummary&, const FleetSummary&) = default;
};

// `frontends` are the frontend pods of the namespace; empty until they have been listed.
[[nodiscard]] FleetSummary summarize_fleet(const Occupancy& occupancy,
                                           const std::optional<std::vector<PodPtr>>& frontends);

}  // namespace dynamod::controllers::model
