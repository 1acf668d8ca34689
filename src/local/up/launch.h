// Prepares a process for `dynamod up`, `demo` or `serve`, and runs that command's steps in it.
#pragma once

#include <functional>
#include <span>

#include "local/up/instance_screen.h"

namespace dynamod::cli {

// Fails with kUnavailable if another program has one of the ports on all addresses.
[[nodiscard]] Result<> check_pod_ports(const ProcessDoors& doors,
                                       std::span<const std::uint16_t> ports);

// These start the instance and use it. A stop signal cancels them, which is no error.
using InstanceSteps = std::function<Async<>(Instance& instance, InstanceScreen& screen)>;

// Reads the manifests and the remembered flags, forks for --detach, and runs the steps. However
// they end, the instance then stops with its pods.
[[nodiscard]] Result<> run_instance(UpOptions options, const Env& env, const InstanceSteps& steps);

}  // namespace dynamod::cli
