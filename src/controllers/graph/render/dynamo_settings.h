// The settings that depend on Dynamo's version, on a frontend's router mode, or on the graph's
// other components. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controllers/graph/render/engine.h"
#include "protocol/engines/engine_version.h"

namespace dynamod::controllers::graph {

// The Dynamo namespaces in which a frontend looks for workers. A prefix also matches those of other
// graphs, such as chat-staging beside chat, so a frontend gets the narrowest scope that works.
enum class NamespaceScope : std::uint8_t {
  kExact,
  kMinted,       // This matches only minted suffixes, for a frontend without the strict prefix.
  kGenerations,  // Each generation of workers has a suffix.
  kPrefix,       // the user has chosen the workers' namespaces
};

// Whether its user may have chosen a Dynamo namespace for it, which other graphs can share.
[[nodiscard]] bool names_namespace(const kinds::Component& component);
// Returns whether it has such a namespace, or the global one.
[[nodiscard]] bool may_reach_other_graphs(const kinds::Component& component);

// What a frontend needs to find this component, which has inherited from its graph.
[[nodiscard]] NamespaceScope scope_needed_by(const kinds::Component& component, bool is_adopted);
// Tells a graph's component that has a frontend, in an annotation of its pods.
void set_namespace_scope(kinds::Component& component, NamespaceScope scope);
[[nodiscard]] NamespaceScope namespace_scope_of(const kinds::DynamoComponentDeployment& component);

// Defaults for a container of `type`, over those of default_env().
[[nodiscard]] json::array dynamo_env(std::string_view type, const json::object& written,
                                     const Place& place, NamespaceScope scope);

// Gives the main container the component's runtimeVersionOverride, where others can read it.
void state_runtime_version(kinds::Component& component);

// Returns the version of Dynamo that the component's image or runtimeVersionOverride states.
[[nodiscard]] std::optional<engines::EngineVersion> runtime_version(kinds::Component component);
[[nodiscard]] bool has_prefill_role(const kinds::Component& component);

// A frontend beside workers that take adapters.
[[nodiscard]] std::vector<Addition> complete_frontend(kinds::Component& component);

// A warning if the component's Dynamo is newer than the versions whose behaviour is known.
[[nodiscard]] std::optional<Addition> review_runtime(const kinds::Component& component);

}  // namespace dynamod::controllers::graph
