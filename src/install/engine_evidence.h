// How sure it is that a container runs an engine's server, and which model it loads. Charts run
// routers, cache servers and tools from the engines' images too. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"

namespace dynamod::install {

// The values are ordered from the weakest evidence to the strongest.
enum class Evidence : std::uint8_t {
  kNone,
  kOtherProgram,  // it is named after an engine, and known to be no server
  kAssumed,       // only the user says that it is one
  kLikely,        // an engine's image or a GPU, with a program that is not known
  kEngine,
};

struct EngineFacts {
  Evidence evidence = Evidence::kNone;
  std::string model = {};  // a name or a path; "" if the container does not show it
  std::vector<std::string> served_names = {};
  std::string startup_conflict = {};  // why it would not start with LoRA, if that is certain
  std::string warning = {};           // Warns of a known fault in its image or program.
};

// `stated_engine` is the engine of a container that names none, or "".
[[nodiscard]] EngineFacts read_engine_facts(const json::object& container,
                                            std::string_view stated_engine);

// Text that is equal for two workloads if they have the same files at `path` of the container.
[[nodiscard]] std::string model_source(const json::object& workload, const json::object& container,
                                       std::string_view path);

}  // namespace dynamod::install
