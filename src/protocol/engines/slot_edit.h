// Writes numbers of slots into the command that starts an engine. Pure.
#pragma once

#include "base/document/json.h"
#include "base/result.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/placement/slots.h"

namespace dynamod::engines {

// `slots` are for adapters, and a `host` of 0 leaves that flag as it is. Error kInvalid, and no
// change, if the command cannot be edited or the engine would refuse the numbers.
[[nodiscard]] Result<> set_slot_flags(json::object& container, EngineKind engine,
                                      placement::Slots slots);

}  // namespace dynamod::engines
