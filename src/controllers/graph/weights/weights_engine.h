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

// The model and revision that an engine's command asks for. Each is "" if the command does not
// state it literally.
struct EngineModel {
  std::string name = {};
  std::string revision = {};
};

[[nodiscard]] EngineModel engine_model_of(const kinds::Component& component,
                                          std::string_view framework);

// Adds --served-model-name where the engine's metrics would lose the model's name. Idempotent.
void keep_served_name(kinds::Component& component, std::string_view framework);

// Checks that the engine would start from the agent's hub cache. A failure is kInvalid, and its
// message names the setting at fault and the remedy.
[[nodiscard]] Result<> check_weights_engine(const kinds::Component& component,
                                            std::string_view framework);

// Returns one sentence for each setting that is allowed but likely to cause trouble, such as a
// second model that the offline engine cannot download. Call it after keep_served_name().
[[nodiscard]] std::vector<std::string> weights_warnings(const kinds::Component& component,
                                                        std::string_view framework);

}  // namespace dynamod::controllers::graph
