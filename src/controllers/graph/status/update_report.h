// What a graph's status says about the update of its workers, besides the counts.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kinds/graph/graph_deployment.h"

namespace dynamod::controllers::graph {

struct UpdatePause {
  std::string reason = {};
  std::string message = {};
  std::vector<std::string> models = {};  // These are names of DynamoModels.
};

struct UpdateReport {
  bool is_under_way = false;
  bool lacks_answers = false;  // A pause that was reported before may still hold.
  std::map<std::string, std::string> waits = {};  // The key is a component's name.
  std::optional<UpdatePause> pause = {};
  std::optional<std::string> weights_warning = {};
};

// BaseWeightsChanged outlasts its update, because the adapters stay mismatched until retrained.
inline constexpr Duration kWeightsWarningLifetime = std::chrono::hours(24);

// Sets or removes the conditions UpdatePaused and BaseWeightsChanged, and `pausedBy`.
void report_update(const UpdateReport& update, std::int64_t generation, WallTime now,
                   kinds::GraphDeploymentStatus& status);

}  // namespace dynamod::controllers::graph
