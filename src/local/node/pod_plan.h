// What to do next with a pod's containers, decided from its spec and from what is known of them.
// Pure: all of kubelet's rules about order, restarts and ends are here and can be tested as a
// table.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "local/node/container_state.h"
#include "local/node/pod_spec.h"

namespace dynamod::node {

inline constexpr Duration kBackOffFirst = std::chrono::seconds(10);
inline constexpr Duration kBackOffMax = std::chrono::minutes(5);
// A container that ran this long starts again at once when it ends.
inline constexpr Duration kBackOffForgotten = 2 * kBackOffMax;

// When a container that has ended may start again: with nothing, at once.
[[nodiscard]] std::optional<SteadyTime> restart_time(const ContainerState& state);
// What state.back_off becomes when it starts again.
[[nodiscard]] Duration next_back_off(const ContainerState& state);

// Whether its policy lets it start again after the end it had.
[[nodiscard]] bool restarts(const ContainerSpec& spec, const ContainerState& state);

enum class PodGoal : std::uint8_t {
  kRun,
  kEnd,  // the pod is deleted, or its deadline has passed
};

struct PodPlan {
  std::optional<std::size_t> start = {};  // one at a time, as kubelet does it
  std::vector<std::size_t> stop = {};
  bool ended = false;  // nothing runs, and nothing will
  std::optional<SteadyTime> look_again = {};
};

// `states` are those of spec.containers, in their order.
[[nodiscard]] PodPlan plan_pod(const PodSpec& spec, const std::vector<ContainerState>& states,
                               PodGoal goal, SteadyTime now);

}  // namespace dynamod::node
