// Changes the slots of a workload's engine, and those that its agent assumes. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/document/json.h"
#include "base/result.h"
#include "protocol/placement/slots.h"

namespace dynamod::install {

// Returns the changed `workload`: a graph, a component, or what `dynamod inject` accepts.
// `component` chooses among a graph's, and may be "" if only one runs an engine. `slots` are as for
// engines::set_slot_flags(). Error kInvalid says what to do instead.
[[nodiscard]] Result<json::object> with_slots(json::object workload, std::string_view component,
                                              placement::Slots slots);

struct SlotRollout {
  bool restarts = true;   // false if some workers keep their slots until the user acts
  std::string note = {};  // what may hold the rollout up, and the next step; "" if nothing can
};

// Says how the workload's update strategy takes it from `before` to the result of with_slots().
[[nodiscard]] SlotRollout slot_rollout(const json::object& before, const json::object& after);

}  // namespace dynamod::install
