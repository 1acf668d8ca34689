// Connections in memory for the real HTTP servers and transports. Unlike SimNet's calls they have
// flow control, staged answers and keep-alives, and a server's limits and its drain apply.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "http/client/dialer.h"
#include "http/server/listener.h"

namespace dynamod::sim {

// It outlives its listeners.
class PipeNet final : public http::Dialer {
 public:
  explicit PipeNet(Executor executor) : executor_(std::move(executor)) {}

  // Connections to "host:port" are refused again once the listener is closed.
  [[nodiscard]] std::unique_ptr<http::Listener> listen(const std::string& address);
  [[nodiscard]] Async<std::unique_ptr<Stream>> dial(std::string host, std::uint16_t port) override;

 private:
  class Backlog;

  Executor executor_;
  std::map<std::string, Backlog*> backlogs_;
};

}  // namespace dynamod::sim
