// The phases of a request, in their order.
#include "gateway/requests/request_handler.h"

#include <utility>

#include "gateway/attempts/agent_dispatcher.h"
#include "gateway/attempts/frontend_dispatcher.h"
#include "gateway/requests/answer_body.h"
#include "gateway/requests/cors.h"
#include "gateway/requests/headers.h"
#include "gateway/requests/model_list.h"
#include "gateway/requests/targets.h"
#include "http/client/content_length.h"
#include "protocol/inference/prompt_reader.h"
#include "protocol/inference/request_body.h"
#include "protocol/inference/response_id.h"

namespace dynamod::gateway {

namespace {

using inference::Api;

// Load balancers and load generators expect these on the port of an engine.
bool is_health_path(std::string_view path) {
  return path == "/health" || path == "/ping";
}

bool is_models_path(std::string_view path) {
  if (!path.starts_with(inference::kModelsPath)) return false;
  path.remove_prefix(inference::kModelsPath.size());
  return path.empty() || path.starts_with('/');
}

http::Response with_header(http::Response response, std::string name, std::string value) {
  response.headers.add(std::move(name), std::move(value));
  return response;
}

http::Response health(const SharedState& shared, const http::Request& request) {
  http::Response response = http::text_response(200, "ok\n");
  if (!shared.is_synced) response = respond(Api::kOpenAi, not_ready("starting"));
  if (shared.is_draining) response = respond(Api::kOpenAi, not_ready("stopping"));
  add_cors_headers(shared.options.cors_origins, request.headers, response.headers);
  return response;
}

http::Response answer_models(const Router& router, std::string_view path, Api api) {
  if (path.size() <= inference::kModelsPath.size() + 1) return list_models(router);
  const Result<std::string> name = percent_decode(path.substr(inference::kModelsPath.size() + 1));
  if (!name || name->size() > inference::kModelNameBytesMax)
    return respond(api, unknown_path(path));
  const std::expected<Target, ApiError> target = find_served(router, *name);
  return target ? describe_model(*target) : respond(api, target.error());
}

}  // namespace

RequestHandler::RequestHandler(const Context& context, SharedState& shared,
                               http::Transport& transport)
    : shared_(shared),
      metrics_(context.metrics),
      bodies_(context, shared.bodies, shared.options.hold_limit, shared.options.body_bytes_max),
      upstream_(context.clock, transport, shared.agent_token, shared.options.answer_limit),
      services_{context, shared, upstream_, metrics_},
      background_(context.executor) {}

Async<http::Response> RequestHandler::handle(http::Request request) {
  if (is_health_path(request.path()) && !is_preflight(request)) co_return health(shared_, request);
  auto exchange = std::make_unique<Exchange>(services_, shared_, metrics_, std::move(request));
  std::optional<http::Response> own = on_head(*exchange);
  if (!own) {
    const std::optional<std::uint64_t> length = http::content_length(exchange->request.headers);
    Result<http::ReadBody> body = co_await bodies_.read(std::move(exchange->request.body), length);
    if (const auto error = on_body(*exchange, std::move(body)))
      own = respond(exchange->api(), *error);
  }
  if (own) co_return on_answer(std::move(exchange), Answer{*std::move(own)});

  const std::unique_ptr<Dispatcher> dispatcher = make_dispatcher(*exchange);
  Attempts attempts(services_, *exchange, *dispatcher);
  Answer answer = co_await attempts.run();
  co_return on_answer(std::move(exchange), std::move(answer));
}

std::optional<http::Response> RequestHandler::on_head(const Exchange& exchange) const {
  const http::Request& request = exchange.request;
  const std::string_view path = request.path();
  const Api api = exchange.api();
  if (is_preflight(request)) {  // browsers send no key with it
    const bool is_allowed = is_allowed_origin(shared_.options.cors_origins, request.headers);
    return is_allowed ? preflight_response(request.headers)
                      : respond(api, origin_not_allowed(request.headers.get("origin")));
  }
  if (!shared_.keys.admits(request.headers)) {
    return with_header(respond(api, unauthorized()), "WWW-Authenticate", "Bearer");
  }
  if (exchange.route == nullptr && !is_models_path(path)) return respond(api, unknown_path(path));
  const std::string_view method = exchange.route == nullptr ? "GET" : exchange.route->method;
  if (request.method != method) {
    return with_header(respond(api, wrong_method(path, method)), "Allow", std::string(method));
  }
  if (!shared_.is_synced) return respond(api, not_ready("starting"));
  if (exchange.route == nullptr) return answer_models(shared_.router, path, api);
  return std::nullopt;
}

std::optional<ApiError> RequestHandler::on_body(Exchange& exchange,
                                                Result<http::ReadBody> body) const {
  if (!body) return inference::unreadable_body(body.error());
  if (!inference::response_id_in(exchange.request.path()).empty())
    return find_stored_response(exchange);
  const auto facts =
      inference::scan_request(*exchange.route, exchange.request.headers, body->bytes);
  if (!facts) return facts.error();

  const std::string_view name = facts->model ? std::string_view(facts->model->name) : "";
  std::expected<Target, ApiError> target = find_served(shared_.router, name);
  exchange.record.name_model(name, target ? &*target : nullptr);
  if (!target) return target.error();
  exchange.target = *std::move(target);
  const auto choice =
      version_for(exchange, facts->user, upstream_of(shared_.options), services_.rng);
  if (!choice) return choice.error();
  exchange.target.select(*choice);
  exchange.record.set_version(exchange.target);

  if (facts->previous_response)
    exchange.response_tag = inference::response_tag_of(facts->previous_response->name);
  if (!shared_.options.frontend)
    exchange.prompt = inference::read_prompt(*exchange.route, exchange.request.headers, *facts);
  exchange.streams_first_token = inference::streams_first_token(*exchange.route, *facts);
  exchange.memory = std::move(body->reservation);
  exchange.body = http::BufferedBody(std::move(body->bytes));
  return std::nullopt;
}

// An ID without a tag, which a client may have chosen, goes to any worker.
std::optional<ApiError> RequestHandler::find_stored_response(Exchange& exchange) const {
  const std::string_view id = inference::response_id_in(exchange.request.path());
  const std::string_view tag = inference::response_tag_of(id);
  std::optional<Target> target =
      tag.empty() ? shared_.router.find("") : shared_.router.find_by_response_tag(tag);
  if (!target) return unknown_response(id);
  exchange.target = *std::move(target);
  exchange.response_tag = tag;
  return std::nullopt;
}

std::unique_ptr<Dispatcher> RequestHandler::make_dispatcher(const Exchange& exchange) {
  if (!shared_.options.frontend)
    return std::make_unique<AgentDispatcher>(services_, exchange, background_);
  return std::make_unique<FrontendDispatcher>(services_, exchange, background_);
}

http::Response RequestHandler::on_answer(std::unique_ptr<Exchange> exchange, Answer answer) {
  exchange->body = {};
  exchange->memory = {};
  exchange->prompt = {};
  http::Headers& headers = answer.response.headers;
  remove_hop_by_hop(headers);
  if (answer.worker) headers.set(placement::kWorkerHeader, answer.worker->pod.name);
  if (const std::string_view version = exchange->record.version(); !version.empty()) {
    headers.set(placement::kVersionHeader, std::string(version));
  }
  exchange->record.begin_answer(answer.response);
  if (answer.response.status >= 400) remove_agent_error_headers(headers);
  add_cors_headers(shared_.options.cors_origins, exchange->request.headers, headers);
  // The client reconnects to another replica before this one closes its idle connections.
  if (shared_.is_draining) headers.add("Connection", "close");
  return relay(upstream_, std::move(answer), std::move(exchange));
}

}  // namespace dynamod::gateway
