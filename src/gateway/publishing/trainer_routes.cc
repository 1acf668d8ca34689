// These calls are no inference requests, and count neither as traffic nor against a tenant's rates.
#include "gateway/publishing/trainer_routes.h"

#include <chrono>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/with_timeout.h"
#include "gateway/publishing/publisher.h"
#include "gateway/requests/errors.h"
#include "gateway/requests/required_digest.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kCallUploadLimit = std::chrono::seconds(10);

Task<CallResult> carry_out(const Context* context, SharedState* shared, const TrainerRoute* route,
                           Port port, http::Request request) {
  CO_TRY(TenantPtr tenant, identify_caller(*shared, port, request.headers));
  if (shared->publisher == nullptr && route->action == Action::kMetrics) {
    co_return std::unexpected(
        ApiError{404, "unknown_url",
                 "The gateway does not serve `/metrics` to clients. Scrape its --metrics-port, or "
                 "start `dynamod serve` with --metrics-bind-address 127.0.0.1:9464."});
  }
  if (shared->publisher == nullptr) {
    co_return std::unexpected(ApiError{
        404, "unknown_url",
        fmt::format("The gateway does not serve `{}`. Start it with --publish-from to let trainers "
                    "publish adapters.",
                    route->path)});
  }
  CO_CHECK(check_caller(tenant.get(), port, request));
  if (request.method != route->method)
    co_return std::unexpected(wrong_method(route->path, route->method));
  if (!shared->is_synced) co_return std::unexpected(not_ready("starting"));
  // Versions do not change, and other clients share the workers, so nothing has to stop.
  if (route->action == Action::kPause) co_return json::object{{"status", "paused"}};
  if (route->action == Action::kResume) co_return json::object{{"status", "resumed"}};

  auto reading = http::read_all(std::move(request.body), kCallBytesMax);
  const Result<std::string> body =
      co_await with_timeout(context->clock, kCallUploadLimit, "the body", std::move(reading));
  if (!body && body.error().kind == Error::Kind::kTooLarge) {
    co_return std::unexpected(ApiError{
        413, "request_too_large",
        fmt::format("The body may have {} bytes. Send the adapter's path, not its weights.",
                    kCallBytesMax)});
  }
  if (!body) co_return std::unexpected(inference::unreadable_body(body.error()));
  CO_TRY(TrainerCall call,
         read_call(shared->options.publish, route->action, std::move(tenant), *body));
  CO_TRY(call.digest, required_digest(request.headers));
  co_return co_await shared->publisher->submit(context->executor, std::move(call));
}

}  // namespace

std::expected<TenantPtr, ApiError> identify_caller(const SharedState& shared, Port port,
                                                   const http::Headers& headers) {
  if (port == Port::kClients) {
    std::optional<TenantPtr> tenant = shared.keys.identify(headers);
    if (!tenant) return std::unexpected(unauthorized());
    return *std::move(tenant);
  }
  if (is_from_web_page(headers))
    return std::unexpected(
        ApiError{403, "origin_not_allowed", "A web page cannot use the trainers' port."});
  const std::string& name = shared.options.publish.trainer_tenant;
  if (std::optional<TenantPtr> tenant = shared.keys.find(name)) return *std::move(tenant);
  return std::unexpected(ApiError{403, "unknown_tenant",
                                  fmt::format("This port stands for the tenant {}, and is closed "
                                              "until that has a key in the keys file.",
                                              in_quotes(name))});
}

Task<http::Response> answer_trainer(const Context* context, SharedState* shared,
                                    const TrainerRoute* route, Port port, http::Request request) {
  const CallResult result = co_await carry_out(context, shared, route, port, std::move(request));
  http::Response response = result ? http::json_response(200, encode_json(*result))
                                   : respond(inference::Api::kOpenAi, result.error());
  if (result && route->action == Action::kMetrics)
    response = http::text_response(200, std::string(text_in(*result, "page")));
  if (result && result->contains("digest"))
    response.headers.set(placement::kDigestHeader, std::string(text_in(*result, "digest")));
  if (response.status == 401) response.headers.add("WWW-Authenticate", "Bearer");
  if (response.status == 405) response.headers.add("Allow", std::string(route->method));
  if (shared->is_draining) response.headers.add("Connection", "close");
  co_return response;
}

}  // namespace dynamod::gateway
