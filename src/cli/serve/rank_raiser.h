// Runs beside `dynamod serve`, and replaces its engines when an adapter needs a higher rank limit.
//
// An agent that has checked such an adapter leaves a request in the cache, and reports no failure.
// The raiser then edits the graph, and the operator and the gateway treat the restart as a wake.
// If the new engines cannot start, it goes back to the first limit, which refuses the adapter.
#pragma once

#include "base/async.h"
#include "local/serve/serve_manifests.h"
#include "local/serve/slot_choice.h"
#include "local/up/instance.h"
#include "local/up/instance_screen.h"

namespace dynamod::cli {

// Returns after one raise, or when it is cancelled. `plan` is that of the running graph.
[[nodiscard]] Async<> raise_rank_on_request(Instance* instance, InstanceScreen* screen,
                                            serve::ServePlan plan, serve::SlotChoice larger);

}  // namespace dynamod::cli
