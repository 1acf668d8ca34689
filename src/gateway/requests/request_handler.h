// The gateway's client port. Each thread that serves requests has one of these. A request is one
// Exchange, which goes through fixed phases:
//   1. on_head: the key, the path, the method and the limits, before the body takes memory
//   2. scan_body and on_body: the model, its version, the worker of a stored response, and the
//   body's edits
//   3. the attempt loop (attempts/attempts.h)
//   4. on_answer: headers, then the body and the end of the exchange (answer_body.h)
// A phase that answers the request itself skips to the last.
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

// It never returns an Error: every failure is a response in the API's shape.
class RequestHandler final : public http::Handler {
 public:
  // `context` and `transport` are of this thread. `shared` and `transport` outlive the handler, and
  // the handler outlives its responses.
  RequestHandler(const Context& context, SharedState& shared, http::Transport& transport);

  [[nodiscard]] Async<http::Response> handle(http::Request request) override {
    return handle_on(Port::kClients, std::move(request));
  }

  [[nodiscard]] Async<http::Response> handle_on(Port port, http::Request request);

  // The drain limit has passed: every request ends now, with an error that its client can read.
  void cut();

  // Call after the last request, before destruction.
  Task<> stop() { return background_.stop(); }

 private:
  Task<> await_sync();
  // Returns nothing if the request goes on.
  [[nodiscard]] std::optional<http::Response> on_head(Exchange& exchange, Port port);
  // The facts point into `body`.
  [[nodiscard]] std::expected<inference::RequestFacts, ApiError> scan_body(
      Exchange& exchange, const Result<http::ReadBody>& body);
  [[nodiscard]] std::expected<void, ApiError> on_body(Exchange& exchange, http::ReadBody& body,
                                                      inference::RequestFacts& facts);
  [[nodiscard]] http::Response on_answer(std::unique_ptr<Exchange> exchange, Answer answer);

  [[nodiscard]] ApiError shed_for_memory();
  // Makes an answer that cannot follow the head that was sent into an error event.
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
  std::size_t catching_up_ =
      0;  // apart from the held requests, so that typos cannot crowd those out
  TaskGroup background_;
};

}  // namespace dynamod::gateway
