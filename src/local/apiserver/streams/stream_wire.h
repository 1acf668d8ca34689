// How a client wants to have the streams of a pod: the protocols that an exec, attach or
// port-forward may go on with, chosen from the headers of its request.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/system/clock.h"
#include "http/message.h"

namespace dynamod::apiserver {

struct StreamDoors {
  Executor executor;
  Clock& clock;
};

struct StreamWire {
  enum class Kind : std::uint8_t { kWebSocket, kSpdy };

  Kind kind = Kind::kWebSocket;
  std::string protocol = {};  // "v5.channel.k8s.io"; "" when the client names none
};

// The first that the client offers and `web_socket` or `spdy` has. kBadRequest, in Kubernetes'
// words.
[[nodiscard]] Result<StreamWire> choose_wire(const http::Headers& headers,
                                             std::span<const std::string_view> web_socket,
                                             std::span<const std::string_view> spdy);

// 101, or the refusal of a broken handshake.
[[nodiscard]] http::Response answer_upgrade(const http::Headers& headers, const StreamWire& wire,
                                            std::unique_ptr<http::Upgrade> upgrade);

}  // namespace dynamod::apiserver
