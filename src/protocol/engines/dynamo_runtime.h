// What a container says about the Dynamo that it runs: its version, and how a frontend routes.
// Pure. What each version does is in engine_traits.h.
#pragma once

#include <chrono>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "base/document/json.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/words.h"

namespace dynamod::engines {

// States the version of an image whose tag does not. A component's runtimeVersionOverride sets it.
inline constexpr std::string_view kDynamoVersionVariable = "DYNAMOD_RUNTIME_VERSION";

// On a worker it adds the routes for adapters. On a frontend it makes requests go to the holders.
inline constexpr std::string_view kDynamoLoraVariable = "DYN_LORA_ENABLED";
// Unless it is false, a frontend with the variable above chooses the holders itself.
inline constexpr std::string_view kDynamoAllocationVariable = "DYN_LORA_ALLOCATION_ENABLED";

// After SIGTERM, a worker leaves discovery, waits this many seconds however many requests it has,
// and then aborts them. See Behavior::kDelaysAbort.
inline constexpr std::string_view kDynamoAbortDelayVariable =
    "DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS";
inline constexpr std::chrono::seconds kDynamoAbortDelay{5};  // the variable's default

// After SIGTERM, an older frontend finishes its answers however long they take. From this version
// on, it cuts them after DYN_HTTP_GRACEFUL_SHUTDOWN_TIMEOUT_SECS, which is 5 by default.
inline constexpr EngineVersion kFirstFrontendThatCutsAnswers{1, 7};

// Reads the version from kDynamoVersionVariable, or else from the tag of one of Dynamo's own
// images.
[[nodiscard]] std::optional<EngineVersion> dynamo_version(const json::object& container);

[[nodiscard]] bool dynamo_has(const json::object& container, Behavior behavior);

// Returns true only if the version is known, and is older than the behavior.
[[nodiscard]] bool dynamo_lacks(std::optional<EngineVersion> version, Behavior behavior);

// Returns the last value of the first of `flags` that the container has, also in a shell's text.
[[nodiscard]] std::optional<Word> read_flag(const json::object& container,
                                            std::initializer_list<std::string_view> flags);

struct RouterSettings {
  Word mode = {.text = "round-robin"};
  bool has_affinity = false;

  // Whether a frontend with kDynamoLoraVariable then serves no model, not even the base model.
  // False if the mode is unknown.
  [[nodiscard]] bool refuses_lora() const;
  // "router mode random with session affinity"
  [[nodiscard]] std::string text() const;
};

// From the flags, also in a shell's text, and from the variables that are their defaults.
[[nodiscard]] RouterSettings read_router_settings(const json::object& frontend);

}  // namespace dynamod::engines
