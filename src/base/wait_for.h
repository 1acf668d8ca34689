// Waiting for a condition, with a time limit.
#pragma once

#include <functional>

#include "base/broadcast.h"
#include "base/system/clock.h"

namespace dynamod::base {

// Tests `is_done` now, after each notification and at the limit. Returns true only if it holds at
// the moment of the return. `clock` and `changed` outlive the call.
[[nodiscard]] Task<bool> wait_for(Clock& clock, Broadcast& changed, Duration limit,
                                  std::function<bool()> is_done);

}  // namespace dynamod::base
