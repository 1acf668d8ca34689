// Decides whether the workers before and after an edit can share a Dynamo namespace. Pure.
#pragma once

#include <optional>
#include <string>

#include "kinds/graph/graph_component.h"

namespace dynamod::controllers::graph {

struct Incompatibility {
  // The effects of sharing a namespace are ordered from the mildest to the worst.
  enum class Effect : std::uint8_t { kIgnoresNewWorkers, kMayPairWrongly, kAnswersWrongly };

  Effect effect = Effect::kIgnoresNewWorkers;
  std::string setting = {};

  // Returns a clause that names the setting and its effect.
  [[nodiscard]] std::string text() const;
};

// Returns the worst known incompatibility of two workers that have inherited from their graph.
[[nodiscard]] std::optional<Incompatibility> find_incompatibility(const kinds::Component& before,
                                                                  const kinds::Component& after,
                                                                  bool has_prefill);

}  // namespace dynamod::controllers::graph
