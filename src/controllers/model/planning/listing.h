// Keeps an update from switching to a versioned name that Dynamo's frontend does not serve. A
// worker can load an adapter and yet fail to announce it. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "controllers/model/planning/endpoint_plan.h"

namespace dynamod::controllers::model {

struct Listing {
  enum class State : std::uint8_t { kPassed, kAwaited, kOverdue };

  State state = State::kPassed;
  std::vector<std::string> frontends = {};  // These pods are to be asked again.

  [[nodiscard]] bool holds_back() const { return state != State::kPassed; }
};

// A frontend that cannot be asked holds nothing back. Nor does one that serves no other version of
// the model, since its clients have nothing to lose.
[[nodiscard]] Listing check_listing(const ModelWorld& world, const Goal& goal,
                                    std::span<const EndpointPlan> endpoints, WallTime now);

}  // namespace dynamod::controllers::model
