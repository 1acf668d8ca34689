// Describes which names Dynamo's frontends serve. An update waits until they list its version, so
// that gateways do not switch to a name that a frontend would reject.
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
  // kOverdue still holds the update back, and also reports it as failed.
  enum class State : std::uint8_t { kPassed, kAwaited, kOverdue };

  State state = State::kPassed;
  std::vector<std::string> frontends = {};

  [[nodiscard]] bool holds_back() const { return state != State::kPassed; }
};

}  // namespace dynamod::controllers::model
