// Gives the agent's container access to variables and files of the engine's container, by
// reference. What the user wrote for the agent is never replaced.
#pragma once

#include <string>
#include <string_view>

#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

// Adds a variable with a literal value, unless the container has one of that name.
void default_variable(json::object& container, std::string_view name, std::string_view value);
// Works like default_variable(), with the value of a field of the pod, such as status.podIP.
void default_field_variable(json::object& container, std::string_view name, std::string_view path);

// Whether the agent can read the engine's variable `name` from the same source: a `valueFrom` or
// `envFrom`, not a literal.
[[nodiscard]] bool is_shareable_variable(const json::object& engine, std::string_view name);
// Gives the agent the value of the engine's shareable variable `name` as `agent_name`.
void share_variable(json::object& agent, std::string_view agent_name, const json::object& engine,
                    std::string_view name);
// Copies the engine's `envFrom` under the prefix of protocol/engines/engine_environment.h.
void share_variable_sources(json::object& agent, const json::object& engine);

// The engine's volume mount that holds `path`. Null if there is none, or if the agent cannot have
// it: it would hide the agent's own files, or its subPathExpr needs the engine's variables.
[[nodiscard]] const json::object* shareable_mount(const json::object& engine,
                                                  std::string_view path);
// Mounts that volume read-only at the same path. Returns false if there is none.
bool share_path(json::object& agent, const json::object& engine, std::string_view path);

// Where huggingface_hub keeps its cache in the engine's container; "" if that is not known.
[[nodiscard]] std::string hub_cache_path(const json::object& engine,
                                         const engines::CommandLine& line);

// Shares the hub's address and token.
void share_hub_access(json::object& agent, const json::object& engine,
                      const engines::CommandLine& line);

// Shares what the agent needs to find the base model's configuration: the volumes of the model and
// of the Hugging Face cache, and the hub's address and token.
void share_base_model(json::object& agent, const json::object& engine,
                      const engines::CommandLine& line);

// Shares the engine's proxy variables.
void share_proxy(json::object& agent, const json::object& engine, const engines::CommandLine& line);

// Shares the settings with which Dynamo's worker reads adapters, because its agent does that in
// its place. Call it after share_hub_access(). Keys and tokens that are written as literals are
// included.
void share_adapter_sources(json::object& agent, const json::object& engine,
                           const engines::CommandLine& line);

}  // namespace dynamod::controllers::graph
