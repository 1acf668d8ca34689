// The containers that run Dynamo: what the type of a component gives them, under what the user
// wrote.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/document/json.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/render/env.h"

namespace dynamod::controllers::graph {

struct ContainerContext {
  std::string_view type = {};  // of the component, "" for none; a frontend beside it is a frontend
  const Place& place;
  Discovery discovery = Discovery::kPod;
  const InfrastructureEnv& infrastructure;
  // Of a plain engine: it starts as its image does, and an agent beside it serves the port where
  // workers are asked.
  std::optional<std::int64_t> engine_port = {};
  NamespaceScope scope = NamespaceScope::kPrefix;  // of a frontend
};

// `written` over the defaults of the type: its command, ports, three probes and environment. What
// the user wrote replaces a default whole, but for the environment, which is merged by name, and
// ports: those the defaults rely on stay beside the user's.
[[nodiscard]] json::object complete_container(const json::object& written,
                                              const ContainerContext& context);

// False for a probe that has only its timing.
[[nodiscard]] bool has_probe_handler(const json::object& probe);

// Writes the amounts in `resources` as the API server will: a number becomes text.
void normalize_quantities(json::object& container);

// What Services and probes call the port that a type serves at: "http" or "system".
struct MainPort {
  std::string_view name = {};  // "" for a component without a type
  std::int64_t number = 0;     // the well-known one, that Services have
};

[[nodiscard]] MainPort main_port(std::string_view type);
// Where it is in a completed container: its name there, or a number when the user named it
// otherwise.
[[nodiscard]] json::value target_port(const json::object& container, std::string_view type);

}  // namespace dynamod::controllers::graph
