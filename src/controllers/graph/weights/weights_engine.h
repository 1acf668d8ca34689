// What managed weights require of an engine's command and variables. Pure. The functions take a
// component for which has_managed_weights() holds.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kinds/graph/graph_component.h"

namespace dynamod::controllers::graph {

inline constexpr std::string_view kWeightsFilesPath = "/dynamod/weights";
inline constexpr std::string_view kWeightsHubPath = "/dynamod/hub";

// "" for what the command does not show.
struct EngineModel {
  std::string name = {};
  std::string revision = {};
};

[[nodiscard]] EngineModel engine_model_of(const kinds::Component& component,
                                          std::string_view framework);

// Adds --served-model-name where the engine's metrics would lose the model's name. Idempotent.
void keep_served_name(kinds::Component& component, std::string_view framework);

// Error kInvalid, with the setting and the remedy, if the engine would not start from the cache.
[[nodiscard]] Result<> check_weights_engine(const kinds::Component& component,
                                            std::string_view framework);

// What the engine may miss in the cache, after keep_served_name(). One sentence each.
[[nodiscard]] std::vector<std::string> weights_warnings(const kinds::Component& component,
                                                        std::string_view framework);

}  // namespace dynamod::controllers::graph
