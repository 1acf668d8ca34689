// The door to TCP peers that do not speak HTTP/1.1: port-forward, and probes that only ask whether
// somebody listens.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/stream.h"

namespace dynamod::http {

class Dialer {
 public:
  virtual ~Dialer() = default;
  // `address` is an IP address. Waits as long as the kernel does: put a limit around it. Error
  // kUnavailable: refused, no route.
  [[nodiscard]] virtual Async<std::unique_ptr<Stream>> dial(std::string address,
                                                            std::uint16_t port) = 0;
};

[[nodiscard]] std::unique_ptr<Dialer> make_tcp_dialer(Executor executor);
// Returns a dialer that connects to this Unix socket, whatever address it is given.
[[nodiscard]] std::unique_ptr<Dialer> make_socket_dialer(Executor executor, std::string path);

}  // namespace dynamod::http
