// What the agent does in a component's pods, by the component's annotations and its command. Pure.
#pragma once

#include <cstdint>

#include "kinds/graph/graph_component.h"

namespace dynamod::controllers::graph {

enum class AgentRole : std::uint8_t {
  kNone,
  kLoader,        // loads adapters into a plain engine, which clients call directly
  kDynamoLoader,  // loads adapters into Dynamo's worker
  // The others are behind a gateway.
  kCarrier,       // It also forwards all requests to the plain engine.
  kBesideDynamo,  // loads adapters into Dynamo's worker, which the frontend calls
  kMain,          // the container `main` is the agent, as with --engine mock
};

[[nodiscard]] AgentRole agent_role(const kinds::Component& component);

[[nodiscard]] constexpr bool serves_gateway(AgentRole role) {
  return role != AgentRole::kNone && role != AgentRole::kLoader && role != AgentRole::kDynamoLoader;
}

[[nodiscard]] constexpr bool is_beside_dynamo(AgentRole role) {
  return role == AgentRole::kBesideDynamo || role == AgentRole::kDynamoLoader;
}

}  // namespace dynamod::controllers::graph
