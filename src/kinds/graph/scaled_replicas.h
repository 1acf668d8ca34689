// Keeps the replicas of an autoscaled component when its graph's manifest is applied again. Most
// clients replace the whole list of components, and the schema then fills in 1. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::kinds {

// Both are on the graph, and hold counts by component: "Decode=3,Prefill=1".
// The scaling adapters' counts. They are written with each change that an adapter makes.
inline constexpr std::string_view kScaledReplicasAnnotation = "dynamod.dev/scaled-replicas";
// The counts other than 1 that the manifest had when the components got their adapters.
inline constexpr std::string_view kInitialReplicasAnnotation = "dynamod.dev/initial-replicas";

using ReplicaCounts = std::map<std::string, std::int32_t, std::less<>>;

[[nodiscard]] std::string counts_text(const ReplicaCounts& counts);

// Gives each component of `graph`, of either version, its replicas. One with a scaling adapter
// keeps those of `before`, unless the write asks for a new number. `before` is empty for a new
// graph.
void complete_replicas(json::object& graph, const json::object& before);

}  // namespace dynamod::kinds
