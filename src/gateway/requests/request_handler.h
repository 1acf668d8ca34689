// The entry point of every client request in the gateway. Start here to follow a request: the
// gateway finds its model (router.h), chooses a worker (routing/balancer.h), and sends it to that
// worker's agent (agent/carrier/carrier.h), which loads the adapter if needed and calls the engine.
// In front of Dynamo, the request goes to its frontend instead (frontend/frontend_dispatcher.h).
#pragma once

#include <memory>
#include <utility>

#include "base/task_group.h"
#include "gateway/attempts/attempts.h"
#include "gateway/publishing/call.h"
#include "gateway/requests/exchange.h"
#include "http/body/body_reader.h"
#include "http/handler.h"
#include "protocol/inference/session.h"

namespace dynamod::gateway {

// Serves the requests of one thread. Each request is an Exchange, which goes through fixed phases:
// 1. on_head() checks the API key, the path, the method and the tenant's limits, before the body
//    takes any memory.
// 2. scan_body() and on_body() find the model, choose its version, and edit the body. A request
//    that refers to a stored response is tied to the worker that stores it.
// 3. Attempts (attempts/attempts.h) sends the request until it is answered or a limit is reached.
//    While a stream waits, KeepAlive may already send its head.
// 4. on_answer() sets the response headers, and hands the exchange to relay() (answer_body.h).
// A phase that answers the request itself skips to the last one. The handler never returns an
// Error: every failure becomes a response in the error format of the client's API.
// Health checks and the routes of publishing/trainer_routes.h bypass all four phases.
//
// Two short waits lie outside the phases. Until SharedState::is_synced is set, a request waits up
// to 2 s before on_head(), which answers 503 if it is still not set. Between scan_body() and
// on_body(), a request may wait for a newly published model; see required_digest.h.
class RequestHandler final : public http::Handler {
 public:
  // `context` and `transport` belong to this thread. `shared` and `transport` must outlive the
  // handler, and the handler must outlive its responses.
  RequestHandler(const Context& context, SharedState& shared, http::Transport& transport);

  [[nodiscard]] Async<http::Response> handle(http::Request request) override {
    return handle_on(Port::kClients, std::move(request));
  }

  [[nodiscard]] Async<http::Response> handle_on(Port port, http::Request request);

  // Ends the open requests with an error that their clients can read. Call it when the drain limit
  // has passed during shutdown.
  void cut();

  // Call after the last request, before destruction.
  Task<> stop() { return background_.stop(); }

 private:
  Task<> await_sync();
  // Returns the gateway's own response, or nothing if the request continues to the next phase.
  [[nodiscard]] std::optional<http::Response> on_head(Exchange& exchange, Port port);
  // Finds `model` and the other fields that the gateway reads. The result points into `body`.
  [[nodiscard]] std::expected<inference::RequestFacts, ApiError> scan_body(
      Exchange& exchange, const Result<http::ReadBody>& body);
  [[nodiscard]] std::expected<void, ApiError> on_body(Exchange& exchange, http::ReadBody& body,
                                                      inference::RequestFacts& facts);
  [[nodiscard]] http::Response on_answer(std::unique_ptr<Exchange> exchange, Answer answer);

  [[nodiscard]] ApiError shed_for_memory();
  // Replaces the answer with an error event if it contradicts the head that KeepAlive has sent.
  [[nodiscard]] static Task<> fit_to_early_head(const Exchange* exchange, Answer* answer);
  [[nodiscard]] std::expected<void, ApiError> choose_target(
      Exchange& exchange, const inference::RequestFacts& facts,
      const inference::Session& session) const;
  [[nodiscard]] std::unique_ptr<Dispatcher> make_dispatcher(Exchange& exchange);

  SharedState& shared_;
  RequestMetrics metrics_;
  http::BodyReader bodies_;
  UpstreamClient upstream_;
  DispatchServices services_;
  // Counts the requests that wait for the catalogue to catch up. They are limited separately from
  // the held requests, so that mistyped model names cannot crowd those out.
  std::size_t catching_up_ = 0;
  TaskGroup background_;
};

}  // namespace dynamod::gateway
