// Decides which flags an engine lacks to load adapters, adds them where that cannot override the
// user, and says what the user has to do where it could. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

// Who receives the operator's requests.
enum class AdapterServer : std::uint8_t {
  kAgent,
  kSoleAgent,  // the engine has no other client, and listens on loopback
  kDynamoWorker,
};

// Adds the missing flags to the container that `line` was read from, and returns them as text.
// Returns "" if nothing is missing or can be added.
std::string add_missing_flags(json::object& container, const engines::CommandLine& line,
                              AdapterServer server);
// Adds the variables that LoRA needs, unless the container has them. `line` is read after the flags
// were added.
void add_missing_variables(json::object& container, const engines::CommandLine& line,
                           AdapterServer server);
// Adds the flag with which a gateway can count cached tokens, unless the line may decide it.
// Returns the flag, or "" if it was not added.
[[nodiscard]] std::string add_cache_report_flag(json::object& container,
                                                const engines::CommandLine& line);

// Whether vLLM may run several API servers. It then refuses to start with
// VLLM_ALLOW_RUNTIME_LORA_UPDATING.
[[nodiscard]] bool may_run_several_api_servers(const engines::CommandLine& line);

// What keeps a completed engine from loading adapters, or may, with the remedy. One sentence each,
// without any text of the user's.
[[nodiscard]] std::vector<std::string> flag_warnings(const engines::CommandLine& line,
                                                     AdapterServer server);

// Returns one warning if an engine behind a gateway loads adapters of its own, and otherwise none.
[[nodiscard]] std::vector<std::string> static_adapter_warnings(const engines::CommandLine& line);

}  // namespace dynamod::controllers::graph
