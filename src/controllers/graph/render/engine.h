// Which engine a component runs, from its command; and what a component lacks to do what its user
// asked for (a command, LoRA), added before anything is rendered.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controllers/graph/names.h"
#include "kinds/worker/container_reading.h"

namespace dynamod::controllers::graph {

// "vllm", "sglang" or "trtllm" when the main container's command says `-m dynamo.<engine>`, as
// words of their own or inside a shell's text; else "".
[[nodiscard]] std::string_view engine_in_command(const kinds::Component& component);

using kinds::words_of;

// Something that was added to what the user wrote; becomes a Normal event, unless it is a warning.
struct Addition {
  std::string reason = {};
  std::string message = {};
  bool is_warning = false;

  friend bool operator==(const Addition&, const Addition&) = default;
};

inline constexpr std::string_view kShellCommandEdited = "ShellCommandEdited";

// Of a component whose engine is known by backendFramework `framework` ("" if it is not). A second
// time there is nothing to add.
//   - A worker with options for arguments and no command runs python3 -m dynamo.<framework>.
//   - A worker with a modelRef gets DYN_LORA_ENABLED=true and, for vLLM and SGLang, the flags that
//     LoRA needs: DynamoModels will load adapters on it. Not with the annotation dynamod.dev/lora:
//     "false".
//   - A plain engine with an agent gets what agent_sidecar.h says, and nothing of the above.
//   - Dynamo's worker behind a gateway gets both.
// Flags also go into a shell's text. That is reported last; for a group's flags, which are added
// when its templates are rendered, every time.
[[nodiscard]] std::vector<Addition> complete_worker(kinds::Component& component,
                                                    std::string_view framework);

// What the user must still do for a completed worker to load adapters, one sentence each.
[[nodiscard]] std::vector<std::string> worker_warnings(const kinds::Component& component,
                                                       std::string_view framework);
// The same, and what a graph's group needs, as one Warning. Empty if there is nothing.
[[nodiscard]] std::optional<Addition> review_worker(const kinds::Component& component,
                                                    std::string_view framework);

// DynamoModels will load adapters on this component.
[[nodiscard]] bool takes_adapters(const kinds::Component& component);

}  // namespace dynamod::controllers::graph
