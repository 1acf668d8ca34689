// The agent's HTTP server: the paths of a worker's system server.
#pragma once

#include "agent/adapters.h"
#include "agent/demand/demand_loader.h"
#include "http/handler.h"

namespace dynamod::agent {

class LoraServer final : public http::Handler {
 public:
  // All outlive the server.
  LoraServer(Clock& clock, const Metrics& metrics, Adapters& adapters, DemandLoader& loader)
      : clock_(clock),
        metrics_(metrics),
        adapters_(adapters),
        loader_(loader),
        started_(clock.now()) {}

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<Reply> answer(http::Request request);
  Async<Reply> load(http::Request request);

  Clock& clock_;
  const Metrics& metrics_;
  Adapters& adapters_;
  DemandLoader& loader_;
  SteadyTime started_;
};

}  // namespace dynamod::agent
