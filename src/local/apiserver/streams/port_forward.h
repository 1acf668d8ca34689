// Port-forward: connections to the ports of a pod inside one connection of the client. kubectl
// opens a pair of SPDY streams for each (inside a WebSocket, or bare before 1.31); the Python
// client has a pair of WebSocket channels for each port it names.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "kube/pod_streams.h"
#include "local/apiserver/streams/stream_wire.h"

namespace dynamod::apiserver {

[[nodiscard]] Result<StreamWire> choose_port_forward_wire(const http::Headers& headers);

// `ports` are those of the query, which only the Python client's way needs. `pods` and
// `doors.clock` outlive the upgrade.
[[nodiscard]] std::unique_ptr<http::Upgrade> make_port_forward(StreamDoors doors,
                                                               const StreamWire& wire,
                                                               kube::PodStreams& pods,
                                                               kube::ObjectKey pod,
                                                               std::vector<std::uint16_t> ports);

}  // namespace dynamod::apiserver
