#include "agent/copies/lifecycle.h"

#include <utility>

#include "base/result.h"

namespace dynamod::agent {

Lifecycle transition(Lifecycle now, ResidentEvent event) {
  using enum ResidentState;
  using Event = ResidentEvent;
  const auto [state, role, is_closed] = now;
  const auto as_spare = [now](Role next) {
    return Lifecycle{now.state, now.role == Role::kKept ? Role::kKept : next, now.is_closed};
  };
  if (state == kGone) return now;
  switch (event) {
    case Event::kConfirmed:
      return {kLoaded, role, is_closed};
    case Event::kUnanswered:
      DYN_ASSERT(state == kLoading || state == kUnloading);
      return {kUnknown, as_spare(Role::kUnwanted).role, is_closed};
    case Event::kUnloadBegan:
      DYN_ASSERT(state == kLoaded || state == kUnknown);
      return {kUnloading, role, is_closed};
    case Event::kLeft:
      return {kGone, role, is_closed};
    case Event::kStaged:
      return {state, Role::kKept, false};
    case Event::kReplaced:
    case Event::kAbandoned:
      return {state, event == Event::kReplaced ? Role::kSuperseded : Role::kUnwanted, is_closed};
    case Event::kReleased:
      return as_spare(Role::kReleased);
    case Event::kDemanded:
      return as_spare(Role::kDemand);
    case Event::kDismissed:
      return as_spare(Role::kUnwanted);
    case Event::kOvertaken:
      return as_spare(role == Role::kDemand ? Role::kOutdated : role);
    case Event::kClosed:
    case Event::kOpened:
      return {state, role, event == Event::kClosed};
  }
  std::unreachable();
}

}  // namespace dynamod::agent
