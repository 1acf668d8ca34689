// Order, restarts and ends of containers.
#include "local/node/pod_plan.h"

#include <algorithm>

namespace dynamod::node {

namespace {

using Role = ContainerSpec::Role;
using Work = ContainerState::Work;

class Planner {
 public:
  Planner(const PodSpec& spec, const std::vector<ContainerState>& states, SteadyTime now)
      : spec_(spec), states_(states), now_(now) {}

  PodPlan run() {
    if (mains_are_over() || init_has_failed()) {
      stop_where([](Role role) { return role == Role::kSidecar; });
      plan_.ended = nothing_runs();
      return plan_;
    }
    stop_unhealthy();
    const bool initialized = std::ranges::any_of(
        indexes(Role::kMain), [this](std::size_t i) { return states_[i].run.has_value(); });
    for (std::size_t i = 0; i < states_.size(); ++i) {
      const Role role = spec_.containers[i].role;
      if (role == Role::kInit && (initialized || states_[i].succeeded())) continue;
      want(i);
      // What follows an init container waits for it.
      if (role == Role::kInit) break;
      if (role == Role::kSidecar && !initialized && !is_started(i)) break;
    }
    return plan_;
  }

  PodPlan end() {
    // Sidecars serve the others to the end.
    stop_where([](Role role) { return role != Role::kSidecar; });
    if (nothing_runs([](Role role) { return role != Role::kSidecar; })) {
      stop_where([](Role role) { return role == Role::kSidecar; });
    }
    plan_.ended = nothing_runs();
    return plan_;
  }

 private:
  [[nodiscard]] std::vector<std::size_t> indexes(Role role) const {
    std::vector<std::size_t> found;
    for (std::size_t i = 0; i < states_.size(); ++i) {
      if (spec_.containers[i].role == role) found.push_back(i);
    }
    return found;
  }

  [[nodiscard]] bool is_over(std::size_t i) const {
    return states_[i].ended() && states_[i].work == Work::kNone &&
           !restarts(spec_.containers[i], states_[i]);
  }

  [[nodiscard]] bool mains_are_over() const {
    return std::ranges::all_of(indexes(Role::kMain), [this](std::size_t i) { return is_over(i); });
  }

  [[nodiscard]] bool init_has_failed() const {
    return std::ranges::any_of(indexes(Role::kInit), [this](std::size_t i) {
      return is_over(i) && !states_[i].succeeded();
    });
  }

  [[nodiscard]] bool is_started(std::size_t i) const {
    return states_[i].running() && states_[i].started && states_[i].work == Work::kNone;
  }

  void want(std::size_t i) {
    const ContainerState& state = states_[i];
    if (state.running() || state.work != Work::kNone || is_over(i)) return;
    auto when = state.ended() ? restart_time(state) : std::nullopt;
    if (state.retry_at) when = std::max(when.value_or(*state.retry_at), *state.retry_at);
    if (when && *when > now_) {
      plan_.look_again = std::min(plan_.look_again.value_or(*when), *when);
      return;
    }
    const bool busy = std::ranges::any_of(
        states_, [](const ContainerState& other) { return other.work == Work::kStarting; });
    if (!busy && !plan_.start) plan_.start = i;
  }

  void stop_unhealthy() {
    for (std::size_t i = 0; i < states_.size(); ++i) {
      if (!states_[i].unhealthy.empty()) stop(i);
    }
  }

  void stop(std::size_t i) {
    if (states_[i].running() && states_[i].work == Work::kNone) plan_.stop.push_back(i);
  }

  void stop_where(auto has_role) {
    for (std::size_t i = 0; i < states_.size(); ++i) {
      if (has_role(spec_.containers[i].role)) stop(i);
    }
  }

  [[nodiscard]] bool nothing_runs(auto has_role) const {
    for (std::size_t i = 0; i < states_.size(); ++i) {
      const bool quiet = !states_[i].running() && states_[i].work == Work::kNone;
      if (has_role(spec_.containers[i].role) && !quiet) return false;
    }
    return true;
  }

  [[nodiscard]] bool nothing_runs() const {
    return nothing_runs([](Role) { return true; });
  }

  const PodSpec& spec_;
  const std::vector<ContainerState>& states_;
  SteadyTime now_;
  PodPlan plan_;
};

// The back-off of a container that has run for long is forgotten.
bool is_forgotten(const ContainerState& state) {
  return state.started_at && state.ended_at &&
         *state.ended_at - *state.started_at > kBackOffForgotten;
}

}  // namespace

std::optional<SteadyTime> restart_time(const ContainerState& state) {
  if (!state.ended_at || state.back_off == Duration::zero() || is_forgotten(state))
    return std::nullopt;
  return *state.ended_at + state.back_off;
}

Duration next_back_off(const ContainerState& state) {
  if (state.back_off == Duration::zero() || is_forgotten(state)) return kBackOffFirst;
  return std::min(2 * state.back_off, kBackOffMax);
}

bool restarts(const ContainerSpec& spec, const ContainerState& state) {
  if (spec.restart == RestartPolicy::kAlways) return true;
  return spec.restart == RestartPolicy::kOnFailure && !state.succeeded();
}

PodPlan plan_pod(const PodSpec& spec, const std::vector<ContainerState>& states, PodGoal goal,
                 SteadyTime now) {
  DYN_ASSERT(spec.containers.size() == states.size());
  Planner planner(spec, states, now);
  return goal == PodGoal::kRun ? planner.run() : planner.end();
}

}  // namespace dynamod::node
