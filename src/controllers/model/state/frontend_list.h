// What one of Dynamo's frontends has said that it serves.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "protocol/worker/frontend_api.h"

namespace dynamod::controllers::model {

struct FrontendList {
  std::string pod = {};
  std::string graph = {};
  bool is_current = false;                                     // A call has ended a moment ago.
  std::shared_ptr<const worker::ServedNames> names = nullptr;  // It is null if that call failed.
};

// Says whether the frontends list the name to which an update is about to switch.
struct Listing {
  enum class State : std::uint8_t { kPassed, kAwaited, kOverdue };

  State state = State::kPassed;
  std::vector<std::string> frontends = {};  // These pods are to be asked again.

  [[nodiscard]] bool holds_back() const { return state != State::kPassed; }
};

}  // namespace dynamod::controllers::model
