// The routes of protocol/placement: holdings, ensure, resolve, revocations, shares, drain, probes.
#pragma once

#include <cstddef>

#include "agent/demand/holdings_feed.h"
#include "agent/demand/leases.h"
#include "http/handler.h"
#include "protocol/placement/window_shares.h"

namespace dynamod::agent {

class PlacementServer final : public http::Handler {
 public:
  // All outlive the server.
  struct Services {
    Clock& clock;
    Storage& storage;
    Adapters& adapters;
    Leases& leases;
    Drain& drain;
    HoldingsFeed& feed;
    http::Handler& next;  // It serves all other paths.
  };

  explicit PlacementServer(Services services) : services_(services) {}

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<http::Response> holdings(http::Request request);
  Async<http::Response> ensure(http::Request request);
  Task<http::Response> answer_ensure(CarriedRequest wanted);
  Async<http::Response> resolve(http::Request request);
  Async<http::Response> revoke(http::Request request);
  Async<http::Response> replace(http::Request request);
  Async<http::Response> share(http::Request request);
  Async<http::Response> drain(http::Request request);
  Async<http::Response> engine_live(http::Request request);
  Async<http::Response> engine_ready(http::Request request);

  Services services_;
  std::size_t resolving_ = 0;
  std::size_t listing_ = 0;
  placement::DemandBoard demands_;
};

}  // namespace dynamod::agent
