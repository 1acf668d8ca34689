// The port on which a worker's pod serves /v1/loras. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "kinds/worker/container_reading.h"
#include "kube/pod.h"

namespace dynamod::kinds {

inline constexpr std::uint16_t kWorkerPort = 9090;  // the default of Dynamo's operator

// The value of --worker-port, if it was given.
using PortOverride = std::optional<std::uint16_t>;

// The override, else DYN_SYSTEM_PORT, else kWorkerPort. In a pod with an agent only the agent's own
// variable counts: the worker behind it has moved its port to make room.
[[nodiscard]] std::uint16_t worker_port_of(const kube::Pod& pod, PortOverride fixed);

}  // namespace dynamod::kinds
