// A Transport that calls a Handler of the same process: how the node, the controllers and the
// operator of `dynamod up` reach the API server without sockets. Deadlines, sizes, cancellation and
// streams are as over a socket; there is no limit on how many calls run at once.
#pragma once

#include <string>
#include <vector>

#include "base/system/clock.h"
#include "http/handler.h"
#include "http/transport.h"

namespace dynamod::http {

// What the handler sees of its caller. A client proves who it is as it does elsewhere: by its
// Authorization header, or by a certificate, which nobody verifies here: it is taken as verified.
struct HandlerCaller {
  std::string peer = "in-process";
  std::vector<std::string> certificates_pem = {};  // its own first
  std::string user_agent = "dynamod";              // of requests that name none
};

class HandlerTransport final : public Transport {
 public:
  // `clock` and `handler` outlive the transport, its calls and their bodies.
  HandlerTransport(Clock& clock, Handler& handler, HandlerCaller caller = {});

  // The handler answers whatever `peer` says.
  [[nodiscard]] Async<Response> send(Url peer, Request request, SendOptions options) override;

 private:
  Async<Response> answer(Url peer, Request request);

  Clock& clock_;
  Handler& handler_;
  HandlerCaller caller_;
};

}  // namespace dynamod::http
