#include "gateway/requests/request_handler.h"

#include <utility>

#include "base/count_guard.h"
#include "gateway/attempts/agent_dispatcher.h"
#include "gateway/folders/folder_target.h"
#include "gateway/frontend/frontend_body.h"
#include "gateway/frontend/frontend_dispatcher.h"
#include "gateway/publishing/trainer_routes.h"
#include "gateway/requests/answer_body.h"
#include "gateway/requests/cors.h"
#include "gateway/requests/headers.h"
#include "gateway/requests/local_callers.h"
#include "gateway/requests/model_list.h"
#include "gateway/requests/required_digest.h"
#include "gateway/requests/stored_responses.h"
#include "gateway/requests/targets.h"
#include "gateway/tenants/isolation.h"
#include "http/client/content_length.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/inference/body_edit.h"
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
  if (const Startup startup = shared.startup(); startup != Startup::kDone)
    response = respond(Api::kOpenAi, models_not_ready(startup));
  if (!shared.is_synced) response = respond(Api::kOpenAi, not_ready("starting"));
  if (shared.is_draining) response = respond(Api::kOpenAi, not_ready("stopping"));
  add_cors_headers(shared.options.cors_origins, request.headers, response.headers);
  return response;
}

http::Response answer_models(const Router& router, const Exchange& exchange) {
  const std::string_view path = exchange.request.path();
  const Api api = exchange.api();
  const TenantPtr& tenant = exchange.tenant;
  if (path.size() <= inference::kModelsPath.size() + 1) return list_models(router, tenant);
  const Result<std::string> name = percent_decode(path.substr(inference::kModelsPath.size() + 1));
  if (!name || name->size() > inference::kModelNameBytesMax)
    return respond(api, unknown_path(path));
  const std::expected<Target, ApiError> target = find_served(router, tenant.get(), *name);
  return target ? describe_model(*target, tenant.get()) : respond(api, target.error());
}

// Without keys, the tenant is the model, which only the body names.
std::string_view owner_of(const Exchange& exchange) {
  return exchange.tenant ? std::string_view(exchange.tenant->name) : "";
}

std::optional<ApiError> admit_tenant(Exchange& exchange, Upstream upstream) {
  if (!exchange.tenant) return std::nullopt;
  if (auto refusal = exchange.record.admit_tenant(*exchange.tenant)) return refusal;
  if (!exchange.is_isolated()) return std::nullopt;
  const inference::Route& route = *exchange.route;
  if (route.rules.takes_cache_keys) return path_names_caches(route.path);
  // Otherwise the workers of the model decide, which the body names.
  constexpr engines::ServingEngine kFrontend{engines::EngineKind::kDynamo};
  if (upstream == Upstream::kFrontend && exchange.needs_salt() && !isolates(kFrontend, route))
    return path_not_isolated(route.path, kFrontend);
  return std::nullopt;
}

// Keeps a tenant out of other tenants' caches: refuses a body that names cache entries, and gives
// the prefix cache a salt of the tenant's own. `facts` gets the same salt, as a view into `edit`,
// so that the gateway hashes the prompt as the agent will.
std::expected<void, ApiError> isolate_body(const Exchange& exchange, inference::RequestFacts& facts,
                                           inference::BodyEdit& edit) {
  const TenantLimits& limits = exchange.tenant->limits;
  if (facts.is_background && (limits.parallel_requests > 0 || limits.tokens_per_minute > 0))
    return std::unexpected(background_not_metered());
  if (facts.names_media) return std::unexpected(media_not_isolated());
  if (facts.names_caches) return std::unexpected(path_names_caches(exchange.route->path));
  edit.drops_controls = true;
  if (!inference::runs_model(exchange.route->operation)) return {};
  const std::string_view salt = std::exchange(facts.prompt.cache_salt, {});
  if (!exchange.needs_salt() && exchange.route->rules.refuses_salt) return {};
  edit.cache_salt =
      salt.empty() ? exchange.tenant->default_salt : tenant_salt(exchange.tenant->identity, salt);
  facts.prompt.cache_salt = edit.cache_salt;
  return {};
}

}  // namespace

RequestHandler::RequestHandler(const Context& context, SharedState& shared,
                               http::Transport& transport)
    : shared_(shared),
      metrics_(context.metrics),
      bodies_(context, shared.memory, shared.options.hold_limit, shared.options.body_bytes_max),
      upstream_(context.clock, transport, shared),
      services_{context, shared, upstream_, metrics_},
      background_(context.executor) {}

Async<http::Response> RequestHandler::handle_on(Port port, http::Request request) {
  if (is_health_path(request.path()) && !is_preflight(request)) co_return health(shared_, request);
  if (const std::optional<ApiError> refusal = refuse_web_page(shared_.options, request.headers))
    co_return respond(Api::kOpenAi, *refusal);
  if (!shared_.is_synced && catching_up_ < kHeldRequestsMax) co_await await_sync();
  if (const TrainerRoute* route = find_trainer_route(request.path()))
    co_return co_await answer_trainer(&services_, &shared_, route, port, std::move(request));
  auto exchange = std::make_unique<Exchange>(services_, shared_, metrics_, std::move(request));
  std::optional<http::Response> own = on_head(*exchange, port);
  if (!own) {
    const std::optional<std::uint64_t> length = http::content_length(exchange->request.headers);
    Result<http::ReadBody> body =
        co_await bodies_.read(std::move(exchange->request.body), length, owner_of(*exchange));
    auto facts = scan_body(*exchange, body);
    if (facts && facts->model && catching_up_ < kHeldRequestsMax &&
        may_lag(shared_, *exchange, facts->model->name)) {
      const CountGuard held(catching_up_);
      co_await catch_up(&services_, &shared_, exchange.get(), facts->model->name);
    }
    const auto read = facts ? on_body(*exchange, *body, *facts) : std::unexpected(facts.error());
    if (!read) own = respond(exchange->api(), read.error());
  }
  if (own) co_return on_answer(std::move(exchange), Answer{*std::move(own)});

  if (exchange->is_isolated()) remove_control_headers(exchange->request.headers);
  const std::unique_ptr<Dispatcher> dispatcher = make_dispatcher(*exchange);
  Attempts attempts(services_, *exchange, *dispatcher);
  Answer answer = co_await attempts.run();
  if (const std::optional<ApiError> error = check_answered_digest(*exchange, answer))
    answer = Answer{respond(exchange->api(), *error)};
  if (exchange->has_sent_head()) co_await fit_to_early_head(exchange.get(), &answer);
  co_return on_answer(std::move(exchange), std::move(answer));
}

// Waits briefly for the first list of models and workers. A gateway that was killed restarts before
// its Service has stopped sending it requests, and those should not fail.
Task<> RequestHandler::await_sync() {
  constexpr Duration kSyncLimit = std::chrono::seconds(2);
  const CountGuard held(catching_up_);
  Clock& clock = services_.clock;
  for (const SteadyTime end = clock.now() + kSyncLimit; !shared_.is_synced && clock.now() < end;)
    co_await clock.sleep_for(kSyncLimit / 40);
}

void RequestHandler::cut() {
  shared_.is_cutting = true;
  upstream_.cut();
}

ApiError RequestHandler::shed_for_memory() {
  metrics_.shed_for_memory.add();
  return inference::unreadable_body(http::out_of_memory());
}

// The status and the headers stay for the record, and the server sends only the body.
Task<> RequestHandler::fit_to_early_head(const Exchange* exchange, Answer* answer) {
  const Result<std::string> own =
      co_await http::read_all(std::move(answer->response.body), SIZE_MAX);
  const std::optional<ApiError> error =
      exchange->keep_alive->mismatch(*answer, own.value_or("") + answer->start);
  if (!error) co_return;
  answer->rest = nullptr;
  answer->response.status = error->status;
  answer->response.body = http::text_body(inference::error_event(*exchange->route, *error));
}

std::optional<http::Response> RequestHandler::on_head(Exchange& exchange, Port port) {
  const http::Request& request = exchange.request;
  const std::string_view path = request.path();
  const Api api = exchange.api();
  if (is_preflight(request)) {  // browsers send no key with it
    const bool is_allowed = is_allowed_origin(shared_.options.cors_origins, request.headers);
    return is_allowed ? preflight_response(request.headers)
                      : respond(api, origin_not_allowed(request.headers.get("origin")));
  }
  std::expected<TenantPtr, ApiError> tenant = identify_caller(shared_, port, request.headers);
  if (!tenant && tenant.error().status != 401) return respond(api, tenant.error());
  if (!tenant) return with_header(respond(api, tenant.error()), "WWW-Authenticate", "Bearer");
  exchange.tenant = *std::move(tenant);
  if (exchange.tenant) exchange.record.name_tenant(*exchange.tenant);
  if (exchange.route == nullptr && !is_models_path(path)) return respond(api, unknown_path(path));
  const std::string_view method = exchange.route == nullptr ? "GET" : exchange.route->method;
  if (request.method != method) {
    return with_header(respond(api, wrong_method(path, method)), "Allow", std::string(method));
  }
  if (!shared_.is_synced) return respond(api, not_ready("starting"));
  if (exchange.route == nullptr && shared_.startup() == Startup::kLoading)
    return respond(api, models_not_ready(Startup::kLoading));
  if (exchange.route == nullptr) return answer_models(shared_.router, exchange);
  if (const std::optional<ApiError> refusal = admit_tenant(exchange, upstream_of(shared_.options)))
    return respond(api, *refusal);
  auto memory = shared_.memory.try_admit_request(owner_of(exchange));
  if (!memory) return respond(api, shed_for_memory());
  exchange.memory = *std::move(memory);
  return std::nullopt;
}

std::expected<inference::RequestFacts, ApiError> RequestHandler::scan_body(
    Exchange& exchange, const Result<http::ReadBody>& body) {
  if (!body && body.error().kind == Error::Kind::kRateLimited) metrics_.shed_for_memory.add();
  if (!body) return std::unexpected(inference::unreadable_body(body.error()));
  if (!inference::response_id_in(exchange.request.path()).empty()) return {};
  TRY(exchange.required_digest, required_digest(exchange.request.headers));
  return inference::scan_request(*exchange.route, exchange.request.headers, body->bytes);
}

std::expected<void, ApiError> RequestHandler::on_body(Exchange& exchange, http::ReadBody& body,
                                                      inference::RequestFacts& facts) {
  if (!inference::response_id_in(exchange.request.path()).empty()) {
    exchange.record.end_upload(false);
    return find_stored_response(shared_.router, exchange);
  }
  const inference::Route& route = *exchange.route;
  const inference::Session session = inference::find_session(exchange.request.headers, facts);
  CHECK_OK(choose_target(exchange, facts, session));
  if (!exchange.tenant) {
    // Names that may not exist have one share together.
    const std::string_view owner =
        exchange.target.is_placeholder() ? std::string_view("(folders)") : exchange.target.name();
    if (!exchange.memory.assign_to(owner)) return std::unexpected(shed_for_memory());
    (void)body.reservation.assign_to(owner);
  }

  inference::BodyEdit edit;
  TRY(edit.previous_response, find_previous_response(shared_.router, exchange, facts));
  if (exchange.is_isolated()) CHECK_OK(isolate_body(exchange, facts, edit));
  if (!shared_.options.keeps_stream_options && inference::lacks_stream_usage(route, facts)) {
    edit.asks_for_usage = true;
    exchange.usage_event = inference::UsageEvent::kRemoved;
  }
  exchange.prompt =
      inference::read_prompt(route, facts, session.id, exchange.target.base->omissions(route));
  if (inference::runs_model(route.operation)) {
    if (auto refusal = exchange.record.reserve_tokens(exchange.prompt.size_bytes))
      return std::unexpected(*std::move(refusal));
  }
  if (shared_.options.frontend)
    CHECK_OK(edit_for_frontend(exchange, facts, shared_.options.frontend_version, edit));
  exchange.streams_first_token = inference::streams_first_token(route, facts);
  exchange.is_stream = facts.is_stream;
  exchange.is_beam_search = facts.is_beam_search;
  exchange.keep_alive =
      KeepAlive::start(services_.clock, shared_.options, exchange, facts.is_stream);
  exchange.body_memory = std::move(body.reservation);
  exchange.body = inference::edit_body(route, facts, edit, body.bytes);
  if (shared_.options.frontend) exchange.model_field = find_model_field(exchange, facts, edit);
  exchange.record.end_upload(facts.is_stream);
  return {};
}

std::expected<void, ApiError> RequestHandler::choose_target(
    Exchange& exchange, const inference::RequestFacts& facts,
    const inference::Session& session) const {
  const std::string_view name = facts.model ? std::string_view(facts.model->name) : "";
  auto target = find_or_placeholder(shared_, exchange.tenant.get(), name);
  // The name is recorded even if the model cannot be served, so that its errors are attributed to
  // it.
  exchange.record.name_model(name, target ? &*target : nullptr);
  // The engine's names for its model are not known before it has started.
  if (!target && shared_.startup() == Startup::kLoading)
    return std::unexpected(models_not_ready(Startup::kLoading));
  TRY(exchange.target, std::move(target));
  CHECK_OK(check_usable(exchange.target, shared_.options, services_.clock.now()));
  TRY(const VersionChoice choice,
      exchange.required_digest.empty()
          ? version_for(exchange, session, upstream_of(shared_.options), services_.rng)
          : version_with_digest(exchange, upstream_of(shared_.options)));
  exchange.target.select(choice);
  exchange.record.set_version(exchange.target);
  return {};
}

std::unique_ptr<Dispatcher> RequestHandler::make_dispatcher(Exchange& exchange) {
  if (!shared_.options.frontend)
    return std::make_unique<AgentDispatcher>(services_, exchange, background_);
  return std::make_unique<FrontendDispatcher>(services_, exchange, background_);
}

http::Response RequestHandler::on_answer(std::unique_ptr<Exchange> exchange, Answer answer) {
  exchange->body = {};
  exchange->body_memory = {};
  exchange->prompt = {};
  http::Headers& headers = answer.response.headers;
  remove_hop_by_hop(headers);
  if (answer.worker) headers.set(placement::kWorkerHeader, answer.worker->pod.name);
  if (const std::string_view version = exchange->record.version(); !version.empty()) {
    headers.set(placement::kVersionHeader, std::string(version));
  }
  exchange->record.begin_answer(answer.response);
  if (exchange->ticket && answer.response.status < 300) exchange->ticket->note_output();
  if (answer.response.status >= 400) remove_agent_error_headers(headers);
  add_cors_headers(shared_.options.cors_origins, exchange->request.headers, headers);
  // The client reconnects to another replica before this one closes its idle connections.
  if (shared_.is_draining) headers.add("Connection", "close");
  return relay(upstream_, std::move(answer), std::move(exchange));
}

}  // namespace dynamod::gateway
