// The first call to an agent finds out whether it wants a token.
#include "controllers/operator/token_transport.h"

#include <utility>

#include "protocol/lora/endpoint_reason.h"
#include "protocol/placement/agent_token.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::cli {

namespace {

// Far longer than the period of lists, so a worker that was not called in this time is gone.
constexpr Duration kChallengeKeptFor = std::chrono::minutes(10);

bool wants_other_token(const http::Response& response) {
  return response.status == 401 && response.headers.find(placement::kDeniedHeader);
}

http::Response refusal_for(const Error& error) {
  const json::object body{{"status", "error"},
                          {"reason", lora::to_string(lora::EndpointReason::kAgentDenied)},
                          {"message", error.message}};
  return http::json_response(401, encode_json(body));
}

}  // namespace

TokenTransport::TokenTransport(Clock& clock, http::Transport& next, client::KubeClient& client,
                               kube::ObjectKey account)
    : clock_(clock),
      next_(next),
      tokens_(clock, client, std::move(account)),
      swept_at_(clock.now()) {}

Async<http::Response> TokenTransport::send(Url peer, http::Request request,
                                           http::SendOptions options) {
  std::string name_space = request.headers.get(worker::kNamespaceHeader);
  if (name_space.empty()) {
    return next_.send(std::move(peer), std::move(request), std::move(options));
  }
  request.headers.remove(worker::kNamespaceHeader);
  forget_unused();
  std::string key = name_space + " " + peer.origin();
  Call call{std::move(peer), std::move(request), std::move(options), std::move(name_space),
            std::move(key)};
  if (challengers_.contains(call.worker)) return send_with_token(std::move(call));
  return send_without_token(std::move(call));
}

Async<http::Response> TokenTransport::send_without_token(Call call) {
  http::Request first{.method = call.request.method,
                      .target = call.request.target,
                      .headers = call.request.headers};
  if (call.request.body) {
    // The operator's own text, which is in memory already.
    CO_TRY(std::string body, co_await http::read_all(std::move(call.request.body), SIZE_MAX));
    first.body = http::text_body(body);
    call.request.body = http::text_body(std::move(body));
  }
  CO_TRY(http::Response response, co_await next_.send(call.peer, std::move(first), call.options));
  if (!wants_other_token(response)) co_return response;
  response.body.reset();
  co_return co_await send_with_token(std::move(call));
}

Async<http::Response> TokenTransport::send_with_token(Call call) {
  Result<std::string> token = co_await tokens_.get(call.name_space);
  if (!token) {
    challengers_.erase(call.worker);  // its successor at this address may need none
    co_return refusal_for(token.error());
  }
  challengers_[call.worker] = clock_.now();
  call.request.headers.set(placement::kTokenHeader, *std::move(token));
  Result<http::Response> response =
      co_await next_.send(call.peer, std::move(call.request), call.options);
  if (!response) challengers_.erase(call.worker);  // another pod may get the address
  if (response && wants_other_token(*response)) tokens_.note_refusal(call.name_space);
  co_return response;
}

void TokenTransport::forget_unused() {
  if (clock_.now() - swept_at_ < kChallengeKeptFor) return;
  const SteadyTime before = std::exchange(swept_at_, clock_.now());
  std::erase_if(challengers_, [before](const auto& entry) { return entry.second < before; });
  tokens_.forget_expired();
}

}  // namespace dynamod::cli
