// Errors of resolve and revocations have the shape of /v1/loras; those of ensure have OpenAI's.
#include "agent/demand/placement_server.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "agent/carrier/rules.h"
#include "agent/carrier/stage_reporter.h"
#include "agent/fetch/room_wait.h"
#include "agent/queue/waiting_requests.h"
#include "base/count_guard.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "protocol/inference/api_error.h"
#include "protocol/lora/inner_prefix.h"
#include "protocol/lora/source_uri.h"
#include "protocol/placement/agent_token.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/stage.h"

namespace dynamod::agent {

namespace {

constexpr std::size_t kControlBodyMax = std::size_t{1} << 20;  // 25,000 UIDs
constexpr std::size_t kResolvesMax = 64;                       // An operator may use them all.

http::Response response_of(Reply reply) {
  return http::text_response(reply.status, std::move(reply.body), std::move(reply.content_type));
}

http::Response error_of(int status, std::string_view message) {
  return http::json_response(status,
                             encode_json(json::object{{"status", "error"}, {"message", message}}));
}

http::Response bad_body(const Error& error) {
  return error_of(error.kind == Error::Kind::kTooLarge ? 413 : 400, error.message);
}

http::Response probe_response(bool passes, const Adapters& adapters) {
  const std::string_view state =
      adapters.is_engine_up() ? to_string(adapters.progress().state) : "down";
  return http::json_response(passes ? 200 : 503, encode_json(json::object{{"engine", state}}));
}

http::Response check_refused(CheckResult result, const std::string& model) {
  if (result == CheckResult::kDropped) {
    return refusal_response(
        inference::Api::kOpenAi,
        {.message = fmt::format("The engine dropped a request for '{}'", model)});
  }
  return refusal_response(
      inference::Api::kOpenAi,
      {placement::Refusal::Kind::kFailed,
       fmt::format("Model '{}' is loaded, but the engine fails its requests: see the engine's log",
                   model),
       placement::Refusal::Cause::kRequestsFail});
}

Async<json::object> read_object(std::unique_ptr<http::Body> body) {
  CO_TRY(const std::string text, co_await http::read_all(std::move(body), kControlBodyMax));
  CO_TRY(json::value value, decode_json(text));
  if (!value.is_object()) co_return fail(Error::Kind::kBadRequest, "the body is not a JSON object");
  co_return std::move(value.get_object());
}

// A gateway does not know the source policy, which may name a private web server. Its prefixes come
// from its flags, so they count in that place. The policy then binds the model's load.
void name_gateways_servers(std::string_view uri, lora::SourceTerms& terms) {
  const Result<lora::SourceUri> source = lora::parse_source_uri(uri);
  if (!source || !terms.allowed.empty() ||
      (source->scheme != lora::SourceScheme::kHttp && source->scheme != lora::SourceScheme::kHttps))
    return;
  for (const std::string& prefix : terms.within)
    terms.allowed.push_back(lora::plain_prefix(prefix));
}

}  // namespace

Async<http::Response> PlacementServer::handle(http::Request request) {
  struct Route {
    std::string_view path;
    std::string_view method;
    Async<http::Response> (PlacementServer::*answer)(http::Request);
  };

  static constexpr std::array kRoutes{
      Route{placement::kHoldingsPath, "GET", &PlacementServer::holdings},
      Route{placement::kEnsurePath, "POST", &PlacementServer::ensure},
      Route{placement::kResolvePath, "POST", &PlacementServer::resolve},
      Route{placement::kDigestPath, "POST", &PlacementServer::resolve},
      Route{placement::kRevocationsPath, "POST", &PlacementServer::revoke},
      Route{placement::kReplacementsPath, "POST", &PlacementServer::replace},
      Route{placement::kSharesPath, "POST", &PlacementServer::share},
      Route{placement::kDrainPath, "GET", &PlacementServer::drain},
      Route{placement::kEngineLivePath, "GET", &PlacementServer::engine_live},
      Route{placement::kEngineReadyPath, "GET", &PlacementServer::engine_ready}};
  const bool is_unload =
      request.method == "DELETE" && worker::name_of_unload_target(request.path());
  // Only on these routes does the guard vouch for the caller.
  if (request.headers.find(placement::kTerminatingHeader) &&
      (request.path() == placement::kHoldingsPath || request.path() == worker::kLorasPath ||
       request.path() == placement::kRevocationsPath || is_unload))
    services_.drain.note_termination();
  const auto* route = std::ranges::find(kRoutes, request.path(), &Route::path);
  if (route == kRoutes.end()) co_return co_await services_.next.handle(std::move(request));
  if (request.method == route->method)
    co_return co_await (this->*route->answer)(std::move(request));
  http::Response response = error_of(405, fmt::format("{} takes {}", route->path, route->method));
  response.headers.set("Allow", std::string(route->method));
  co_return response;
}

Async<http::Response> PlacementServer::holdings(http::Request /*request*/) {
  // A gateway follows again when the pod is ready again, perhaps with an engine that has restarted
  // since the last poll. A frontend's requests bypass the agent, so nothing else would show that.
  if (services_.adapters.has_frontend()) co_await services_.adapters.check_for_restart();
  std::unique_ptr<http::Body> stream = services_.feed.follow();
  if (!stream) {
    co_return error_of(503, fmt::format("the agent is stopping, or already has {} readers of its "
                                        "holdings",
                                        kHoldingsReadersMax));
  }
  co_return http::Response{.headers = {{"Content-Type", "application/x-ndjson"}},
                           .body = std::move(stream)};
}

Async<http::Response> PlacementServer::ensure(http::Request request) {
  Result<CarriedRequest> wanted = read_carried_request(request.headers);
  if (!wanted || wanted->version.uid.empty()) {
    const std::string message = wanted ? fmt::format("header {} is missing", placement::kUidHeader)
                                       : wanted.error().message;
    co_return inference::error_response(inference::Api::kOpenAi, {.message = message});
  }
  // A canary takes no busy slot either, because its request can use the stable version.
  wanted->is_trial = request.headers.find(placement::kTrialHeader) || wanted->is_canary;
  // A caller that asks for stages has a client's request, and can wait for its turn.
  if (wanted->is_trial || !request.headers.find(placement::kReportStagesHeader))
    co_return co_await answer_ensure(*std::move(wanted));
  StageReporter stages(services_.clock, request);
  stages.end_upload();
  WaitingRequest waiting(&services_.adapters.work().waiting(), services_.clock, "");
  waiting.on_lease_wait = [&stages](bool is_turn) {
    stages.enter(is_turn ? placement::Stage::kQueued : placement::Stage::kHeld);
  };
  wanted->waiting = &waiting;
  http::Response response = co_await answer_ensure(*std::move(wanted));
  response.headers.set(placement::kQueuedHeader,
                       std::to_string(waiting.waited() / std::chrono::milliseconds(1)));
  stages.finish(response);
  co_return response;
}

Task<http::Response> PlacementServer::answer_ensure(CarriedRequest wanted) {
  const LeaseResult lease = co_await services_.leases.ensure(wanted);
  if (!lease) co_return refusal_response(inference::Api::kOpenAi, lease.error());
  if (wanted.is_check) {
    const CheckResult result = co_await services_.leases.check(wanted, lease->engine_name());
    if (result != CheckResult::kPassed) co_return check_refused(result, wanted.model);
  }
  http::Response response = http::json_response(200, R"({"status":"success"})");
  response.headers.set(placement::kLoadHeader, std::string(to_string(lease->load())));
  if (!lease->digest().empty()) response.headers.set(placement::kDigestHeader, lease->digest());
  co_return response;
}

Async<http::Response> PlacementServer::resolve(http::Request request) {
  const Result<json::object> body = co_await read_object(std::move(request.body));
  if (!body) co_return bad_body(body.error());
  const std::string uri(text_at(*body, "source.uri"));
  if (uri.empty()) co_return error_of(422, "source.uri is required and must be a string");
  Result<adapter::Pin> pin = read_pin(*body);
  if (!pin) co_return error_of(422, pin.error().message);
  const bool is_from_gateway = request.path() == placement::kDigestPath;
  if (is_from_gateway) name_gateways_servers(uri, pin->terms);
  pin->only_lists = true_in(*body, "listOnly");
  pin->follows = pin->only_lists && !is_from_gateway;
  pin->wants_digest = !pin->only_lists && (is_from_gateway || true_in(*body, "wantsDigest"));
  // The checks need the engine's base model.
  if (!pin->only_lists && services_.adapters.readiness() != Readiness::kReady) {
    co_return response_of(services_.adapters.unavailable("load_lora", std::nullopt));
  }
  // Clients' wrong names must not keep the operator waiting.
  std::size_t& open = pin->only_lists && is_from_gateway ? listing_ : resolving_;
  if (open >= kResolvesMax) {
    co_return error_of(429, fmt::format("{} sources are being resolved: try again", kResolvesMax));
  }
  const CountGuard running(open);
  // These two leave the model's files in the cache, so gateways may prefer this worker.
  const bool stores = pin->wants_digest || pin->listing_limit == Duration::zero();
  placement::Version stored{.uid = stores ? pin->owner : "", .source = sha256_hex(uri)};
  const bool may_fetch = !pin->only_lists;
  // Files that peers have too are only a second copy, for which no adapter leaves the engine.
  auto resolving = pin->peers.empty() ? services_.adapters.fetcher().resolve(uri, *pin)
                                      : services_.storage.resolve(uri, *pin);
  Result<adapter::Resolved> resolved = co_await std::move(resolving);
  const SteadyTime deadline = services_.clock.now() + kRoomWaitLimit;
  while (lacks_cache_room(resolved) && pin->peers.empty() && !is_from_gateway &&
         services_.clock.now() < deadline) {
    const RoomWait waited =
        co_await await_room(services_.clock, services_.storage, services_.adapters);
    if (waited == RoomWait::kHopeless) break;
    if (waited == RoomWait::kReleased)
      resolved = co_await services_.adapters.fetcher().resolve(uri, *pin);
  }
  if (may_fetch) services_.adapters.holds().note_change();  // it may have fetched the adapter
  if (!resolved) {
    const Error& error = resolved.error();
    co_return response_of(
        refused({adapter::source_reason(error), error.message, adapter::source_cause(error)}, {}));
  }
  if (!resolved->problems.empty()) {
    const adapter::Problem& problem = resolved->problems.front();
    co_return response_of(refused({problem.reason, problem.message}, {}));
  }
  if (!stored.uid.empty() && !resolved->digest.empty()) {
    stored.revision = resolved->revision;
    stored.digest = resolved->digest;
    services_.adapters.work().note_files(stored, stored.digest.substr(stored.digest.find(':') + 1));
  }
  json::object answer{{"status", "success"}, {"revision", resolved->revision}};
  if (!resolved->digest.empty()) answer["digest"] = resolved->digest;
  lora::put_summary(resolved->summary, answer);
  if (!may_fetch) lora::put_listing(resolved->listing, answer);
  co_return http::json_response(200, encode_json(answer));
}

Async<http::Response> PlacementServer::revoke(http::Request request) {
  const Result<json::object> body = co_await read_object(std::move(request.body));
  if (!body) co_return bad_body(body.error());
  const json::value* list = value_in(*body, "uids");
  const std::vector<std::string> uids = texts_in(*body, "uids");
  if (list == nullptr || !list->is_array() || list->get_array().size() != uids.size()) {
    co_return error_of(422, "uids is required and must be an array of strings");
  }
  Result<std::optional<placement::RetentionUpdate>> update = placement::read_retention(*body);
  if (!update) co_return error_of(422, update.error().message);
  if (!uids.empty()) services_.leases.revoke(uids);
  placement::RetentionAnswer answer;
  if (*update) {
    services_.drain.delay_stop((*update)->stop_delay);
    answer = co_await services_.storage.retain(**std::move(update), services_.clock.now());
  }
  co_return http::json_response(200, placement::encode_retention_answer(answer));
}

Async<http::Response> PlacementServer::replace(http::Request request) {
  const Result<json::object> body = co_await read_object(std::move(request.body));
  if (!body) co_return bad_body(body.error());
  placement::Replacement replacement{.uid = std::string(text_in(*body, "uid")),
                                     .generation = integer_in(*body, "generation"),
                                     .digest = std::string(text_in(*body, "digest"))};
  if (replacement.uid.empty() || replacement.uid.size() > kIdentifierSizeMax ||
      replacement.generation <= 0 || !lora::is_content_digest(replacement.digest)) {
    co_return error_of(422, "uid, generation and digest are required");
  }
  services_.leases.replace(std::move(replacement));
  co_return http::json_response(200, R"({"status":"success"})");
}

Async<http::Response> PlacementServer::share(http::Request request) {
  const Result<json::object> body = co_await read_object(std::move(request.body));
  if (!body) co_return bad_body(body.error());
  const Result<placement::GatewayDemand> demand = placement::read_demand(*body);
  if (!demand) co_return bad_body(demand.error());
  co_return http::json_response(
      200, placement::encode_other_demands(demands_.post(*demand, services_.clock.now())));
}

// The kubelet reports a hook that fails as an event, so the time limit is a success too.
Async<http::Response> PlacementServer::drain(http::Request request) {
  const placement::DrainRequest wanted = placement::parse_drain_query(request.query());
  const bool is_drained = co_await services_.drain.drain(wanted);
  co_return http::json_response(
      200, encode_json(json::object{{"status", "success"}, {"drained", is_drained}}));
}

// The last judgement may be about an engine that has gone since, and must not end its successor.
Async<http::Response> PlacementServer::engine_live(http::Request /*request*/) {
  const Adapters& adapters = services_.adapters;
  co_return probe_response(!adapters.is_engine_up() || !adapters.progress().wants_restart,
                           adapters);
}

// An engine that denies the agent has started, and a startup probe must not restart it.
Async<http::Response> PlacementServer::engine_ready(http::Request /*request*/) {
  const Adapters& adapters = services_.adapters;
  co_return probe_response(adapters.is_engine_up() && !adapters.is_stalled(), adapters);
}

}  // namespace dynamod::agent
