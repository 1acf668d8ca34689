// The agent that a worker gets without asking for one, so that its adapters are checked and pinned.
// Only pods get it, so no stored component changes and no pod is replaced for it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "controllers/graph/render/engine.h"

namespace dynamod::controllers::graph {

// Gives the worker an agent if it takes adapters, says nothing about one, and runs vLLM or SGLang,
// plain or in a Dynamo that is not known to be older than 1.5. Returns the event if it has.
// complete_worker() must have been called.
std::optional<Addition> add_default_agent(kinds::Component& worker, std::string_view framework);

// Returns whether an agent in this worker's pods is one that add_default_agent() has added.
[[nodiscard]] bool leaves_agent_to_default(const kinds::Component& worker);

// Returns the words "give ... the annotation ...", which end a sentence about doing without it.
[[nodiscard]] std::string opt_out_text(const kinds::Component& worker);

}  // namespace dynamod::controllers::graph
