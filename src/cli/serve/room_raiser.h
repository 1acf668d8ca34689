// Runs beside `dynamod serve`, and replaces its engines when an adapter needs more room: a higher
// rank limit, or slots for the vocabulary.
//
// An agent that has checked such an adapter leaves a request in the cache, and reports no failure.
// The raiser then edits the graph, and the operator and the gateway treat the restart as a wake.
// If the new engines cannot start, it goes back to the room before, and offers no more.
#pragma once

#include "base/async.h"
#include "local/serve/engine_room.h"
#include "local/serve/serve_manifests.h"
#include "local/up/instance.h"
#include "local/up/instance_screen.h"

namespace dynamod::cli {

// `plan` is that of the running graph, which has the first of `rooms`. Returns when no larger room
// is left, or when it is cancelled.
[[nodiscard]] Async<> raise_room_on_request(Instance* instance, InstanceScreen* screen,
                                            serve::ServePlan plan, serve::RoomChoice rooms);

}  // namespace dynamod::cli
