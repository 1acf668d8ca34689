// The path of a carried request, and the few GET routes that stand in for the engine's.
#include "agent/carrier/carrier.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "agent/carrier/answer.h"
#include "agent/carrier/rules.h"
#include "base/document/json_fields.h"
#include "http/buffered_body.h"
#include "protocol/inference/request_body.h"
#include "protocol/worker/lora_api.h"

namespace dynamod::agent {

namespace {

using inference::ApiError;

// A validation error may quote the whole request; the rest of such an answer is not kept.
constexpr std::size_t kEngineErrorBytesMax = std::size_t{1} << 20;
constexpr std::size_t kModelListBytesMax = std::size_t{32} << 20;  // 10,000 kept adapters fit
// SGLang's /health generates a token, and waits 20 s for it.
constexpr Duration kEngineGetLimit = std::chrono::seconds(30);

bool is_from_gateway(const http::Headers& headers) {
  return headers.find(placement::kModelHeader) || headers.find(placement::kUidHeader);
}

// The headers decide which weights are leased, and the body which ones answer.
std::expected<CarriedRequest, ApiError> read_wanted(
    const http::Headers& headers, const std::optional<inference::ModelField>& field) {
  if (!is_from_gateway(headers)) return CarriedRequest{.model = field ? field->name : ""};
  Result<CarriedRequest> wanted = read_carried_request(headers);
  if (!wanted) {
    return std::unexpected(ApiError{.code = "invalid_header", .message = wanted.error().message});
  }
  if (field ? field->name != wanted->model : !wanted->version.uid.empty()) {
    return std::unexpected(ApiError{
        .code = "invalid_model",
        .message = fmt::format("`model` differs from the header {}.", placement::kModelHeader),
        .param = "model"});
  }
  if (!field) wanted->model.clear();
  return *std::move(wanted);
}

http::Response adapter_not_applied(const inference::Route& route) {
  return inference::error_response(
      route.api,
      {.code = "unsupported_path",
       .message = fmt::format("This engine ignores adapters on {} and would answer with the base "
                              "model. Use /v1/chat/completions.",
                              route.path),
       .param = "model"});
}

http::Response engine_timed_out(inference::Api api, const Error& error) {
  return inference::error_response(api,
                                   {.status = 504,
                                    .code = "worker_timeout",
                                    .message = "The engine does not answer: " + error.message});
}

http::Response engine_failed(inference::Api api, const Error& error) {
  return refusal_response(
      api, {CarryRefusal::Kind::kElsewhere, "The worker's engine cannot answer: " + error.message});
}

http::Response engine_unreachable(const Error& error) {
  return inference::error_response(inference::Api::kOpenAi,
                                   {.status = 503,
                                    .code = "worker_unavailable",
                                    .message = "The engine does not answer: " + error.message});
}

// An error page may quote the request's headers.
void hide_key(std::string& text, const std::string& key) {
  if (key.empty()) return;
  const std::string secret = "Bearer " + key;
  for (std::size_t at = text.find(secret); at != std::string::npos;
       at = text.find(secret, at + 1)) {
    std::fill_n(text.begin() + static_cast<std::ptrdiff_t>(at), secret.size(), '*');
  }
}

// Returns the answer if it is about the request, and an Error if it is about this worker.
Async<http::Response> check_error(http::Response answer, std::string adapter, std::string key) {
  if (answer.status == 401 && !key.empty()) {
    co_return fail(Error::Kind::kUnauthorized, "it does not accept the agent's API key");
  }
  std::string text;
  while (answer.body && text.size() < kEngineErrorBytesMax) {
    CO_TRY(const auto piece, co_await answer.body->next());
    if (!piece) break;
    text += *piece;
  }
  if (!adapter.empty() && reports_unknown_adapter(adapter, answer.status, text)) {
    co_return fail(Error::Kind::kNotFound, "it no longer holds the adapter");
  }
  hide_key(text, key);
  answer.body = http::text_body(std::move(text));
  co_return answer;
}

Async<json::object> read_object(http::Response response) {
  CO_TRY(const std::string text,
         co_await http::read_all(std::move(response.body), kModelListBytesMax));
  CO_TRY(json::value value, decode_json(text, {.size_bytes_max = kModelListBytesMax}));
  if (!value.is_object()) co_return fail(Error::Kind::kInternal, "the list is not a JSON object");
  co_return std::move(value.get_object());
}

}  // namespace

struct Carrier::Call {
  inference::Route route;
  bool is_direct = false;
  CarriedRequest wanted;
  std::optional<inference::ModelField> field;
  http::Headers headers;
  std::string added_key;  // the agent's key, if it is in `headers`
  http::BufferedBody body;
};

Carrier::Carrier(Services services, CarrierOptions options)
    : services_(services), options_(std::move(options)), budget_{options_.buffered_bytes_max} {}

Async<http::Response> Carrier::handle(http::Request request) {
  const std::string_view path = request.path();
  const bool serves_direct = options_.direct_calls == DirectCalls::kServed;
  const inference::Route* route = inference::find_route(path);
  if (route != nullptr && (serves_direct || is_from_gateway(request.headers))) {
    return carry(*route, std::move(request));
  }
  if (request.method == "GET") {
    if (path == kEngineHealthPath) return pass_on("/health", std::move(request.headers));
    if (path == kEngineMetricsPath) return pass_on("/metrics", std::move(request.headers));
    if (path == inference::kModelsPath && serves_direct) {
      return list_models(std::move(request.headers));
    }
  }
  return services_.next.handle(std::move(request));
}

Async<http::Response> Carrier::carry(const inference::Route& route, http::Request request) {
  if (request.method != "POST") {
    http::Response response = inference::error_response(
        route.api, {.status = 405, .code = "method_not_allowed", .message = "Use POST."});
    response.headers.add("Allow", "POST");
    co_return response;
  }
  BodyCharge charge(budget_, services_.clock);
  auto body = co_await read_charged_body(std::move(request.body), charge);
  if (!body && body.error().status == 429) {
    co_return refusal_response(route.api, {CarryRefusal::Kind::kBusy, body.error().message});
  }
  if (!body) co_return inference::error_response(route.api, body.error());
  auto field = inference::scan_request(route, request.headers, *body);
  if (!field) co_return inference::error_response(route.api, field.error());
  auto wanted = read_wanted(request.headers, *field);
  if (!wanted) co_return inference::error_response(route.api, wanted.error());
  // Checked before the lease too, so that such a request loads nothing.
  if (!wanted->version.uid.empty() && !applies_adapters(options_.kind, route.operation)) {
    co_return adapter_not_applied(route);
  }

  const bool is_direct = !is_from_gateway(request.headers);
  const bool adds_key =
      !is_direct && options_.direct_calls == DirectCalls::kServed && options_.api_key;
  Call call{.route = route,
            .is_direct = is_direct,
            .wanted = *std::move(wanted),
            .field = *std::move(field),
            .headers = headers_for_engine(request.headers),
            .added_key = adds_key ? options_.api_key() : "",
            .body = http::BufferedBody(*std::move(body))};
  if (!call.added_key.empty()) call.headers.set("Authorization", "Bearer " + call.added_key);
  co_return co_await forward(std::move(call));
}

// An engine that has restarted since the agent's last poll gets a second attempt, with the adapter
// loaded again.
Task<http::Response> Carrier::forward(Call call) {
  const SteadyTime hold_end = services_.clock.now() + call.wanted.hold;
  for (bool may_retry = true;; may_retry = false) {
    auto acquiring = call.is_direct ? acquire_for_direct_call(call.wanted)
                                    : services_.leases.acquire(call.wanted);
    LeaseResult lease = co_await std::move(acquiring);
    if (!lease) co_return refusal_response(call.route.api, lease.error());
    const std::string& adapter = lease->engine_name();
    if (!adapter.empty() && !applies_adapters(options_.kind, call.route.operation)) {
      co_return adapter_not_applied(call.route);
    }
    const std::string model =
        adapter.empty() ? call.wanted.model : model_for_engine(options_.kind, adapter);
    const SteadyTime sent_at = services_.clock.now();
    Result<http::Response> answer = co_await send(call, model);
    if (answer && answer->status >= 400) {
      answer = co_await check_error(*std::move(answer), adapter, call.added_key);
    }
    if (answer) {
      AnswerOptions options;
      if (model != call.wanted.model) options.client_name = call.wanted.model;
      if (call.is_direct) options.error_event_route = call.route;
      answer = co_await relay_answer(*std::move(answer), *std::move(lease), std::move(options));
      co_return answer ? *std::move(answer) : engine_failed(call.route.api, answer.error());
    }
    // Another worker would take as long.
    if (services_.clock.now() - sent_at >= kEngineAnswerLimit) {
      co_return engine_timed_out(call.route.api, answer.error());
    }
    const bool has_changed = co_await services_.leases.recheck(*std::move(lease));
    if (!has_changed || !may_retry) co_return engine_failed(call.route.api, answer.error());
    call.wanted.hold = std::max(hold_end - services_.clock.now(), Duration::zero());
  }
}

// SGLang's own clients name an adapter as "base:adapter".
Task<LeaseResult> Carrier::acquire_for_direct_call(CarriedRequest wanted) {
  LeaseResult lease = co_await services_.leases.acquire(wanted);
  const std::size_t colon = wanted.model.find(':');
  if (lease || lease.error().kind != CarryRefusal::Kind::kUnknown ||
      options_.kind != engines::EngineKind::kSglang || colon == std::string::npos) {
    co_return lease;
  }
  wanted.model.erase(0, colon + 1);
  LeaseResult adapter = co_await services_.leases.acquire(std::move(wanted));
  if (adapter && adapter->engine_name().empty()) co_return lease;
  co_return adapter;
}

Async<http::Response> Carrier::send(const Call& call, const std::string& engine_model) {
  http::Splice splice;
  if (engine_model != call.wanted.model) {
    DYN_ASSERT(call.field);  // without a name, the lease is the base model's
    splice = {call.field->offset, call.field->size,
              inference::encode_model(call.route, engine_model)};
  }
  http::Request request{.method = "POST",
                        .target = std::string(call.route.path),
                        .headers = call.headers,
                        .body = call.body.open(std::move(splice))};
  return services_.engine.send(options_.engine, std::move(request),
                               {.head_limit = kEngineAnswerLimit,
                                .response_bytes_max = std::numeric_limits<std::size_t>::max()});
}

Async<http::Response> Carrier::pass_on(std::string path, http::Headers headers) {
  http::Request request{.target = std::move(path), .headers = headers_for_engine(headers)};
  const http::SendOptions limits{.deadline = kEngineGetLimit};
  auto answer = co_await services_.engine.send(options_.engine, std::move(request), limits);
  if (!answer) co_return engine_unreachable(answer.error());
  answer->headers = headers_for_caller(answer->headers);
  co_return answer;
}

// The engine's base models, and the kept adapters under their clients' names. The engine checks the
// caller's key.
Async<http::Response> Carrier::list_models(http::Headers headers) {
  CO_TRY(http::Response listed,
         co_await pass_on(std::string(inference::kModelsPath), std::move(headers)));
  if (listed.status != 200) co_return listed;
  const auto served = co_await read_object(std::move(listed));
  if (!served) co_return engine_unreachable(served.error());
  http::Request loras{.target = std::string(worker::kLorasPath)};
  CO_TRY(http::Response answer, co_await services_.next.handle(std::move(loras)));
  CO_TRY(const json::object kept, co_await read_object(std::move(answer)));

  json::array models;
  for (const json::value& model : array_in(*served, "data")) {
    if (model.is_object() && !value_in(model.get_object(), "parent")) models.push_back(model);
  }
  const std::string base = models.empty() ? "" : string_at(models.front(), "id");
  for (const auto& adapter : object_in(kept, "loras")) {
    models.push_back(json::object{{"id", adapter.key()},
                                  {"object", "model"},
                                  {"created", 0},
                                  {"owned_by", "dynamod"},
                                  {"parent", base}});
  }
  co_return http::json_response(
      200, encode_json(json::object{{"object", "list"}, {"data", std::move(models)}}));
}

}  // namespace dynamod::agent
