// One TCP port for several threads, each with its own event loop and Server.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "http/server/listener.h"

namespace dynamod::http {

// Returns one Listener for each executor, to be used on that executor's thread and destroyed before
// its io_context. Each new connection goes to the listener with the fewest open connections. The
// port is bound once, without SO_REUSEPORT, so a second process cannot bind it; it is closed with
// the last listener. The other arguments and the errors are those of make_tcp_listener().
[[nodiscard]] Result<std::vector<std::unique_ptr<Listener>>> make_shared_listeners(
    const std::vector<Executor>& executors, const std::string& host, std::uint16_t port,
    const std::shared_ptr<ServerTls>& tls = nullptr);

}  // namespace dynamod::http
