#include "kinds/worker/idle_state.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "kinds/names.h"
#include "kube/validation.h"

namespace dynamod::kinds {

namespace {

constexpr auto kStates =
    std::to_array<std::string_view>({"", "Idle", "Waking", "Starting", "WakeFailed"});

}  // namespace

std::string_view to_string(IdleState state) {
  return kStates.at(std::to_underlying(state));
}

IdleState idle_state_of(const kube::ObjectMeta& component_deployment) {
  const auto* found =
      std::ranges::find(kStates, component_deployment.annotation(kIdleStateAnnotation));
  return found == kStates.end() ? IdleState::kAwake
                                : static_cast<IdleState>(found - kStates.begin());
}

void GraphStates::add(const kube::ObjectMeta& component_deployment) {
  const IdleState state = idle_state_of(component_deployment);
  if (state == IdleState::kAwake) return;
  IdleState& known = by_graph_[component_deployment.label(kGraphDeploymentLabel)];
  known = std::max(known, state == IdleState::kStarting ? IdleState::kWaking : state);
}

IdleState GraphStates::combined() const {
  using enum IdleState;
  for (const IdleState state : {kWaking, kIdle, kWakeFailed}) {
    if (std::ranges::any_of(by_graph_, [&](const auto& graph) { return graph.second == state; }))
      return state;
  }
  return kAwake;
}

Result<Duration> parse_idle_after(std::string_view text) {
  const Result<Duration> time = parse_duration(std::string(text));
  if (time && *time >= kIdleAfterMin && *time <= kIdleAfterMax) return *time;
  return fail(Error::Kind::kInvalid,
              fmt::format("{} is not a duration from 5s to 720h, such as 15m", kube::quote(text)));
}

std::string_view to_string(IdleReason reason) {
  constexpr auto kReasons = std::to_array<std::string_view>(
      {"WakeFailed", "Idle", "Waking", "InvalidDuration", "NoGateway", "OnlyInCache",
       "GatewayUnreachable", "Updating", "WorkersNotReady", "ScaledToZero", "InUse"});
  return kReasons.at(std::to_underlying(reason));
}

}  // namespace dynamod::kinds
