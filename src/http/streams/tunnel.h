// Joins an upgraded connection to the stream of another server, as a proxy does for a WebSocket.
#pragma once

#include <memory>

#include "http/message.h"

namespace dynamod::http {

// Returns an upgrade that copies bytes both ways, until either side ends.
[[nodiscard]] std::unique_ptr<Upgrade> tunnel_to(Executor executor, std::unique_ptr<Stream> server);

}  // namespace dynamod::http
