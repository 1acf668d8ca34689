// Decides what one container runs: the agent, an engine or one of Dynamo's programs. Pure. The
// renderer, `dynamod inject`, the controllers and the gateway all ask here, so that they agree.
//
// Rendered pod templates depend on these verdicts, so a changed verdict can restart workers. A
// container that is given as JSON may have any shape.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "kube/container.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::kinds {

// Converts the container to the form that protocol/engines reads. A variable without a literal
// value is unknown there.
[[nodiscard]] json::object container_fields(const kube::Container& container);

// Returns the command and the arguments. A shell's text is split at spaces, quotes and semicolons.
[[nodiscard]] std::vector<std::string> words_of(const json::object& container);

// Returns whether a word of the command or the arguments contains the text.
[[nodiscard]] bool mentions(const kube::Container& container, std::string_view text);

// Returns whether a template's container is the agent. It is if it has the agent's name, or runs
// `dynamod agent`, or runs `agent --engine`. Other products have a command `agent` too, so as an
// entrypoint's first argument that word counts only with dynamod's image or one of its variables.
[[nodiscard]] bool is_agent_container(const json::object& container);
// Does the same for a pod's container, but always accepts that first argument, because
// kube::Container does not keep the `envFrom` that may supply those variables.
[[nodiscard]] bool is_agent(const kube::Container& container);

// Accepts only the agent's name and `agent --engine`. A graph without injection has always left
// other agents as they were written, and must go on doing so, or an upgrade would replace its pods.
[[nodiscard]] bool is_agent_by_name_or_flag(const json::object& container);

// Returns the engine that an agent's --engine names, or else its DYNAMOD_ENGINE. Returns null if
// the value is absent, names no engine, or is not in the pod's specification.
[[nodiscard]] const engines::EngineTraits* driven_engine(const json::object& agent);

// Returns the engine that the command starts, or else the one that the image is named after, or
// else `framework`. All of Dynamo's programs count as kDynamo. Returns null for anything else.
[[nodiscard]] const engines::EngineTraits* program_of(const json::object& container,
                                                      std::string_view framework);
[[nodiscard]] bool runs_plain_engine(const json::object& container);
[[nodiscard]] bool runs_dynamo(const json::object& container);

// Is like program_of(), but returns the engine inside a Dynamo worker. The result is always a
// standalone engine, and is empty for the agent and for Dynamo's other programs.
[[nodiscard]] std::optional<engines::EngineKind> engine_of(const json::object& container,
                                                           std::string_view framework);

// Reads the options of the engine that engine_of() finds. A container without one is read as vLLM.
[[nodiscard]] engines::CommandLine read_engine_line(const json::object& container,
                                                    std::string_view framework = "");

// Returns "vllm", "sglang" or "trtllm" if the command has `-m dynamo.<backend>`, and "" otherwise.
[[nodiscard]] std::string_view started_backend(const json::object& container);
// Also accepts the module's name anywhere else in the command, such as in a shell's variable.
[[nodiscard]] std::string_view mentioned_backend(const kube::Container& container);

}  // namespace dynamod::kinds
