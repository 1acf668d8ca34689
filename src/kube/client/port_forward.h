// HTTP calls to a pod through the API server's port-forward subresource. Unlike a pod's address it
// is reachable wherever kubectl works, and it opens no local port.
#pragma once

#include <memory>
#include <string>

#include "base/system/clock.h"
#include "http/client/connector.h"
#include "http/transport.h"
#include "kube/client/access.h"

namespace dynamod::client {

// The peer's host is the name of a pod in `ns`. Each request has its own connection. Of the send
// options only head_limit applies; callers limit their reads of the body.
class PortForwardTransport final : public http::Transport {
 public:
  // `clock` and `connector` outlive the transport and the bodies of its answers.
  PortForwardTransport(Executor executor, Clock& clock, http::Connector& connector,
                       ClusterAccess access, std::string ns, http::Headers api_headers = {});

  // Also fails with the API server's refusal (kForbidden, kNotFound), and with kUnavailable if
  // nothing listens on the pod's port.
  [[nodiscard]] Async<http::Response> send(Url peer, http::Request request,
                                           http::SendOptions options) override;

 private:
  Async<http::Response> call(Url peer, http::Request request);
  Async<std::unique_ptr<Stream>> open(std::string pod, std::uint16_t port);

  Executor executor_;
  Clock& clock_;
  http::Connector& connector_;
  ClusterAccess access_;
  std::string ns_;
  http::Headers api_headers_;  // added to each request to the API server
};

}  // namespace dynamod::client
