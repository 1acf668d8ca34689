// A request costs at most one hash if its token is cached, and at most one signature check
// otherwise.
#include "agent/auth/guard.h"

#include <utility>

#include <fmt/format.h>
#include <openssl/crypto.h>

#include "base/text/hash.h"
#include "protocol/lora/endpoint_reason.h"
#include "protocol/placement/agent_token.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/drain_request.h"
#include "protocol/placement/holdings.h"

namespace dynamod::agent {

namespace {

int status_of(Denial::Cause cause) {
  using enum Denial::Cause;
  if (cause == kNoKeys) return 503;
  return cause == kWrongAccount || cause == kForbiddenRoute ? 403 : 401;
}

bool lacks_key(const std::expected<Identity, Denial>& identity) {
  return !identity && (identity.error().cause == Denial::Cause::kUnknownKey ||
                       identity.error().cause == Denial::Cause::kNoKeys);
}

CounterMetric denials(Metrics& metrics, std::string_view cause) {
  return metrics.counter("dynamod_agent_denied_total", "Requests that --agent-auth refused.",
                         {{"cause", std::string(cause)}});
}

Denial missing_token(const TrustedAccounts& accounts) {
  return {Denial::Cause::kNoToken,
          fmt::format("this agent has --agent-auth, and serves only the operator and its gateways: "
                      "send a ServiceAccount token with the audience {} in the header {}",
                      placement::agent_audience(accounts.name_space), placement::kTokenHeader)};
}

Denial forbidden_route(Caller caller) {
  if (caller == Caller::kPeer) {
    return {Denial::Cause::kForbiddenRoute, "a peer's token permits only /v1/files"};
  }
  return {Denial::Cause::kForbiddenRoute,
          caller == Caller::kOperator
              ? "the operator's token permits only loads, unloads, lists, resolves and revocations"
              : "a gateway's token permits only inference, /v1/ensure and /v1/holdings"};
}

}  // namespace

// The token is checked again for each update, and heartbeats bound the time between two.
class Guard::Stream final : public http::Body {
 public:
  Stream(Guard& guard, std::string token, std::unique_ptr<http::Body> updates)
      : guard_(guard), token_(std::move(token)), updates_(std::move(updates)) {}

  Async<std::optional<std::string>> next() override {
    CO_TRY(std::optional<std::string> piece, co_await updates_->next());
    const Verified identity = guard_.verify(token_);
    if (!identity) co_return fail(Error::Kind::kUnauthorized, identity.error().message);
    co_return piece;
  }

 private:
  Guard& guard_;
  std::string token_;
  std::unique_ptr<http::Body> updates_;
};

Guard::Guard(Context context, ClusterKeys& keys, TokenReviewer& reviewer, http::Handler& next,
             GuardOptions options)
    : context_(std::move(context)),
      keys_(keys),
      reviewer_(reviewer),
      next_(next),
      options_(std::move(options)) {
  for (const std::string_view cause : Denial::kWords) denials(context_.metrics, cause);
}

Async<http::Response> Guard::handle(http::Request request) {
  std::string token = request.headers.get(placement::kTokenHeader);
  request.headers.remove(placement::kTokenHeader);
  const Route route = route_of(request);
  if (route == Route::kDrain) {
    placement::DrainRequest drain = placement::parse_drain_query(request.query());
    drain.starts_drain = false;
    request.target = placement::drain_target(drain);
  }
  if (is_permitted(route, caller_without_token(request.peer), options_.direct)) {
    return next_.handle(std::move(request));
  }
  return handle_with_token(std::move(request), route, std::move(token));
}

Async<http::Response> Guard::handle_with_token(http::Request request, Route route,
                                               std::string token) {
  if (token.empty()) co_return refuse(missing_token(options_.accounts), request);
  Verified identity = verify(token);
  if (lacks_key(identity)) identity = co_await verify_unknown_key(token);
  if (!identity) co_return refuse(identity.error(), request);
  if (!is_permitted(route, identity->caller, options_.direct)) {
    co_return refuse(forbidden_route(identity->caller), request);
  }
  const bool is_holdings = request.path() == placement::kHoldingsPath;
  CO_TRY(http::Response response, co_await next_.handle(std::move(request)));
  if (is_holdings && response.status == 200) {
    response.body = std::make_unique<Stream>(*this, std::move(token), std::move(response.body));
  }
  co_return response;
}

Guard::Verified Guard::verify(const std::string& token) {
  if (std::exchange(cached_generation_, keys_.generation()) != keys_.generation()) cached_.clear();
  const WallTime now = context_.clock.wall();
  // The comparison takes the same time wherever the tokens differ.
  if (token.size() != last_token_.size() ||
      CRYPTO_memcmp(token.data(), last_token_.data(), token.size()) != 0) {
    last_token_ = token;
    last_digest_ = sha256(token);
  }
  if (const Identity* known = cached_.find(last_digest_)) {
    if (now < known->valid_until) return *known;
    cached_.erase(last_digest_);
  }
  TRY(const Identity identity, identify(token, keys_.keys(), options_.accounts, now));
  cached_.put(last_digest_, identity);
  return identity;
}

Task<Guard::Verified> Guard::verify_unknown_key(std::string token) {
  // Where reviews are needed, a fetch would mostly wait for an issuer that cannot be reached.
  if (!reviewer_.is_working()) co_await keys_.refresh();
  if (lacks_key(verify(token))) co_await reviewer_.wait_for_turn();
  Verified identity = verify(token);  // the previous review may have been of this token
  if (!lacks_key(identity)) co_return identity;
  const std::optional<Identity> reviewed = co_await reviewer_.review(token, options_.accounts);
  if (!reviewed) co_return identity;
  cached_.put(sha256(token), *reviewed);
  co_return *reviewed;
}

http::Response Guard::refuse(const Denial& denial, const http::Request& request) {
  const std::string word(denial.word());
  denials(context_.metrics, word).add();
  SteadyTime& quiet_until = quiet_until_.at(static_cast<std::size_t>(denial.cause));
  if (context_.clock.now() >= quiet_until) {
    quiet_until = context_.clock.now() + kDenialLogPause;
    const std::initializer_list<LogField> fields{{"cause", word},
                                                 {"peer", request.peer},
                                                 {"method", request.method},
                                                 {"path", std::string(request.path())},
                                                 {"error", denial.message}};
    // The operator's first call to each agent has no token.
    if (denial.cause == Denial::Cause::kNoToken) {
      context_.log.info("Asked a caller for its token", fields);
    } else {
      context_.log.warning("Refused a caller", fields);
    }
  }
  return denial_response(denial);
}

http::Response denial_response(const Denial& denial) {
  const json::object body{{"status", "error"},
                          {"reason", lora::to_string(lora::EndpointReason::kAgentDenied)},
                          {"message", denial.message}};
  http::Response response = http::json_response(status_of(denial.cause), encode_json(body));
  response.headers.set(placement::kDeniedHeader, std::string(denial.word()));
  if (response.status == 401) response.headers.set("WWW-Authenticate", "DynamodToken");
  return response;
}

}  // namespace dynamod::agent
