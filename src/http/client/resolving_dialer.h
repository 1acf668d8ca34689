// A TCP Dialer that also takes host names, such as the name of a Service.
#pragma once

#include <memory>

#include "base/system/clock.h"
#include "http/client/dialer.h"

namespace dynamod::http {

// IP addresses are dialed directly. A name is resolved off the event loop, once for all concurrent
// calls, and remembered for a few seconds; its addresses are tried in order. A name that does not
// resolve is kUnavailable. `executor` is an io_context's, and `clock` outlives the dialer.
[[nodiscard]] std::unique_ptr<Dialer> make_resolving_dialer(Executor executor, Clock& clock);

}  // namespace dynamod::http
