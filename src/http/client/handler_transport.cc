// Makes a request look as the socket server would give it.
#include "http/client/handler_transport.h"

#include <utility>

#include "http/client/handler_call.h"

namespace dynamod::http {

HandlerTransport::HandlerTransport(Clock& clock, Handler& handler, HandlerCaller caller)
    : clock_(clock), handler_(handler), caller_(std::move(caller)) {}

Async<Response> HandlerTransport::send(Url peer, Request request, SendOptions options) {
  auto call = std::make_shared<HandlerCall>(clock_, options);
  if (options.observer != nullptr) options.observer->on_sent();
  co_return co_await HandlerCall::run(std::move(call), answer(std::move(peer), std::move(request)));
}

Async<Response> HandlerTransport::answer(Url peer, Request request) {
  request.peer = caller_.peer;
  request.peer_certificates_pem = caller_.certificates_pem;
  if (!request.headers.find("Host"))
    request.headers.add("Host", join_host_port(peer.host, peer.port));
  if (!request.headers.find("User-Agent")) request.headers.add("User-Agent", caller_.user_agent);
  const bool wants_head_alone = request.method == "HEAD";
  Result<Response> response = co_await handler_.handle(std::move(request));
  if (!response) co_return text_response(500, std::move(response).error().message + "\n");
  if (wants_head_alone) response->body = nullptr;
  co_return response;
}

}  // namespace dynamod::http
