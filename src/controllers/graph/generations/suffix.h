// Decides when a graph's workers get a new suffix for their Dynamo namespace, and which. The
// controller and admission use the same rules. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <span>
#include <string>

#include "controllers/graph/names.h"
#include "kinds/graph/graph_deployment.h"

namespace dynamod::controllers::graph {

// These say only how pods are replaced, so a change of them starts no generation.
inline constexpr std::array kRolloutAnnotations = {kStrategy, kMaxSurge, kMaxUnavailable};

struct SuffixRule {
  enum class Kind : std::uint8_t {
    kEveryEdit,
    kIncompatibleEdit,  // The graph began without a suffix, which an outside frontend may expect.
    kFrozen,            // The workers keep the suffix that they have.
    kUnusable,          // Likewise, but a minted suffix is removed, because it could hide workers.
  };

  Kind kind = Kind::kEveryEdit;
  std::string obstacle = {};  // Unless the kind is kEveryEdit, this says why, and what to do.
};

struct SuffixHistory {
  std::string suffix = {};  // The workers have this one now.
  bool is_new = false;      // The graph is new, or has kAwaitsGenerations.
  bool has_pods = false;
  // These components count as running Dynamo's own programs, whatever their commands say.
  std::set<std::string> presumed_stock = {};
};

// `components` have inherited from the graph, here and below.
[[nodiscard]] SuffixRule suffix_rule(const kinds::DynamoGraphDeployment& graph,
                                     std::span<const kinds::Component> components,
                                     const SuffixHistory& history);

// Returns whether the component runs one of Dynamo's own programs, which follow a suffix.
[[nodiscard]] bool follows_suffix(const kinds::DynamoGraphDeployment& graph,
                                  kinds::Component component);

// Returns a hash of everything in a worker whose change starts a generation.
[[nodiscard]] std::string generation_source(const kinds::DynamoGraphDeployment& graph,
                                            kinds::Component worker);

// The same workers get the same suffix, so a revert returns to their pods. It is not in `taken`.
[[nodiscard]] std::string mint_suffix(const kinds::DynamoGraphDeployment& graph,
                                      std::span<const kinds::Component> components,
                                      SuffixRule::Kind kind, std::span<const std::string> taken);

// Returns whether the component runs Dynamo's own frontend in the namespace of its graph.
[[nodiscard]] bool is_stock_frontend(const kinds::Component& component);

// Whether its program is Dynamo's own frontend, whichever workers it is told to use.
[[nodiscard]] bool runs_dynamo_frontend(const kinds::Component& component);

}  // namespace dynamod::controllers::graph
