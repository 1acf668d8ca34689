// Decides whether the workers before and after an edit can share a Dynamo namespace. Pure.
#pragma once

#include <optional>
#include <span>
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

// Does the same for an edit of one of `components`, which are those of the edited graph.
[[nodiscard]] std::optional<Incompatibility> incompatibility_of_edit(
    const kinds::Component& before, const kinds::Component& after,
    std::span<const kinds::Component> components);

// Returns a setting in which the model cards of two main containers differ although both can be
// valid, or "" if none is known.
[[nodiscard]] std::string_view differing_card_setting(const json::object& before,
                                                      const json::object& after);

}  // namespace dynamod::controllers::graph
