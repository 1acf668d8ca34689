// One life of a real gateway, and how old its view of the API server may be.
#pragma once

#include <memory>
#include <string>

#include "gateway/gateway.h"
#include "gateway/requests/request_handler.h"
#include "http/client/pooled_transport.h"
#include "http/multiplex/multiplexed_transport.h"
#include "http/server/server.h"
#include "sim/gateway/environment.h"

namespace dynamod::sim {

class GatewayProcess {
 public:
  // It starts at once. stop() it before it is destroyed.
  GatewayProcess(Environment& environment, const std::string& name);
  GatewayProcess(Environment& environment, const std::string& name,
                 const gateway::GatewayOptions& options);

  // SIGTERM: readiness fails, and requests are still served.
  void begin_drain() { core_.begin_drain(); }

  // All that follows SIGTERM if clients use real HTTP, with --drain-delay and --drain-limit.
  Task<> drain(Duration delay, Duration limit);

  // SIGKILL.
  Task<> stop();

  [[nodiscard]] gateway::ClientKeys& keys() { return core_.shared().keys; }

  [[nodiscard]] const http::MemoryBudget& memory() { return core_.shared().memory; }

  // The handler of its metrics port.
  [[nodiscard]] http::Handler& pages() { return core_; }

  [[nodiscard]] bool is_dead() const { return is_dead_; }

  [[nodiscard]] bool is_ready() { return !is_dead_ && core_.readiness().has_value(); }

  [[nodiscard]] const std::string& name() const { return name_; }

  [[nodiscard]] const std::string& address() const { return address_; }

  // The API server becomes unreachable for it, and reachable again.
  void note_outage_start();
  void note_outage_end();
  // It must know every change of the API server's objects before this time.
  [[nodiscard]] SteadyTime informed_until() const;

 private:
  Environment& environment_;
  std::string name_;
  std::string address_;
  ProcessContext context_;
  std::unique_ptr<http::Transport> transport_;
  client::KubeClient client_;
  gateway::Gateway core_;
  http::PooledTransport pool_;  // These two and the server are used in a cluster of real size.
  http::MultiplexedTransport multiplexed_;
  gateway::RequestHandler requests_;
  http::Server server_;
  SteadyTime outage_start_{};
  SteadyTime recovered_at_{};  // max() during an outage
  bool is_dead_ = false;
};

}  // namespace dynamod::sim
