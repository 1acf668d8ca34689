// The port on which a worker's pod serves /v1/loras. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kube/pod.h"

namespace dynamod::kinds {

inline constexpr std::uint16_t kWorkerPort = 9090;  // the default of Dynamo's operator

// The value of --worker-port, if it was given.
using PortOverride = std::optional<std::uint16_t>;

// Whether a word of the command or the arguments contains the text.
[[nodiscard]] bool mentions(const kube::Container& container, std::string_view text);

// Injected, or written by hand as `dynamod agent`.
[[nodiscard]] bool is_agent(const kube::Container& container);

// The override, else DYN_SYSTEM_PORT, else kWorkerPort. In a pod with an agent only the agent's own
// variable counts: the worker behind it has moved its port to make room.
[[nodiscard]] std::uint16_t worker_port_of(const kube::Pod& pod, PortOverride fixed);

}  // namespace dynamod::kinds
