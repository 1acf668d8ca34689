// The calls: request out, answer in, meaning of it.
#include "protocol/worker/worker_client.h"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "protocol/placement/agent_token.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/drain_request.h"
#include "protocol/worker/metric_lines.h"

namespace dynamod::worker {

namespace {

// A revision is a commit or a hash. It goes into the status and into a request header.
constexpr std::size_t kRevisionBytesMax = 128;

http::Request post_request(std::string_view path, std::string body) {
  http::Request request;
  request.method = "POST";
  request.target = path;
  request.headers.set("Content-Type", "application/json");
  request.body = http::text_body(std::move(body));
  return request;
}

// 503 with the same body is how a worker says that it starts.
Result<Health> health_of(const Result<Answer>& answer) {
  if (!answer) return std::unexpected(answer.error());
  auto health = parse_health(answer->body);
  if (health) return health;
  return fail(Error::Kind::kBadRequest,
              fmt::format("HTTP {} of /health: {}", answer->status, health.error().message));
}

}  // namespace

Task<Outcome> WorkerClient::load(WorkerAddress worker, LoadRequest wanted) {
  const Question question{Call::kLoad, wanted.name, wanted.uri};
  http::Request request = post_request(kLorasPath, encode_load_request(wanted));
  Result<Answer> answer = co_await call(worker, std::move(request), limits_.load);
  Outcome outcome = co_await outcome_of(worker, question, std::move(answer));
  co_return outcome;
}

Task<Outcome> WorkerClient::unload(WorkerAddress worker, std::string name) {
  const Question question{Call::kUnload, name, ""};
  http::Request request;
  request.method = "DELETE";
  request.target = unload_target(name);
  Result<Answer> answer = co_await call(worker, std::move(request), limits_.unload);
  Outcome outcome = co_await outcome_of(worker, question, std::move(answer));
  co_return outcome;
}

Task<ListOutcome> WorkerClient::list(WorkerAddress worker) {
  Question question{Call::kList, "", ""};
  http::Request request;
  request.target = kLorasPath;
  Result<Answer> answer = co_await call(worker, std::move(request), limits_.list);
  ListOutcome list;
  if (answer && answer->said && answer->said->names) {
    list.names = std::move(*answer->said->names);
    list.adapters = std::move(answer->said->adapters);
    list.is_dynamo = answer->said->engine.empty() || answer->said->engine == "dynamo";
    list.traits = traits_of(*answer->said);
    list.resident = std::move(answer->said->resident);
    list.failures = std::move(answer->said->failures);
    list.first_loads = std::move(answer->said->first_loads);
  }
  Outcome outcome = co_await outcome_of(std::move(worker), std::move(question), std::move(answer));
  if (!outcome.ok()) co_return ListOutcome{std::move(outcome), {}, {}};
  co_return list;
}

Task<ResolveOutcome> WorkerClient::resolve(WorkerAddress worker, std::string uri,
                                           lora::SourceTerms terms, ResolveHints hints) {
  const Question question{Call::kLoad, "", uri};
  http::Request request =
      post_request(placement::kResolvePath, encode_resolve_request(uri, terms, hints));
  Result<Answer> answer = co_await call(worker, std::move(request), limits_.resolve);
  std::string revision = answer && answer->said ? answer->said->revision : "";
  const bool is_checked = !terms.digest.empty() || !terms.trust.empty();
  std::string digest =
      (is_checked || hints.wants_digest) && answer && answer->said ? answer->said->digest : "";
  lora::Listing listing = answer && answer->said ? answer->said->listing : lora::Listing();
  lora::AdapterSummary summary;
  if (answer && answer->said) summary = answer->said->summary;
  const bool has_digest =
      lora::is_content_digest(digest) && (terms.digest.empty() || digest == terms.digest);
  Outcome outcome = co_await outcome_of(std::move(worker), question, std::move(answer));
  if (outcome.ok() && (revision.empty() || revision.size() > kRevisionBytesMax))
    outcome = {.message = "the agent resolved the source, but reported no usable revision"};
  if (outcome.ok() && is_checked && !has_digest)
    outcome = {.message = "the agent resolved the source, but did not confirm its digest"};
  if (!outcome.ok()) co_return ResolveOutcome{std::move(outcome), ""};
  co_return ResolveOutcome{std::nullopt, std::move(revision), has_digest ? std::move(digest) : "",
                           std::move(summary), std::move(listing)};
}

Task<EnsureOutcome> WorkerClient::ensure(WorkerAddress worker, EnsureRequest wanted) {
  http::Request request{.method = "POST",
                        .target = std::string(placement::kEnsurePath),
                        .headers = ensure_headers(wanted)};
  const Result<Answer> answer =
      co_await call(std::move(worker), std::move(request), wanted.hold + limits_.list);
  if (answer) co_return read_ensure_answer(wanted, *answer);
  const Outcome outcome = meaning_of_error({Call::kLoad, wanted.name, wanted.uri}, answer.error());
  co_return EnsureOutcome{.reason = outcome.reason, .message = outcome.message};
}

Task<Outcome> WorkerClient::revoke(WorkerAddress worker, std::vector<std::string> uids) {
  const Question question{Call::kLoad, "", ""};
  const json::object body{{"uids", json::array(uids.begin(), uids.end())}};
  http::Request request = post_request(placement::kRevocationsPath, encode_json(body));
  Result<Answer> answer = co_await call(worker, std::move(request), limits_.list);
  Outcome outcome = co_await outcome_of(std::move(worker), question, std::move(answer));
  co_return outcome;
}

Async<placement::RetentionAnswer> WorkerClient::retain(WorkerAddress worker,
                                                       placement::RetentionUpdate update) {
  http::Request request =
      post_request(placement::kRevocationsPath, placement::encode_retention(update));
  CO_TRY(const Answer answer, co_await call(std::move(worker), std::move(request), limits_.list));
  const Outcome outcome = meaning_of_answer({Call::kLoad, "", ""}, answer);
  if (!outcome.ok()) co_return fail(Error::Kind::kUnavailable, outcome.message);
  co_return placement::parse_retention_answer(answer.body);
}

Async<weights::Report> WorkerClient::order_weights(WorkerAddress worker, weights::Order order) {
  http::Request request = post_request(weights::kOrdersPath, weights::encode_order(order));
  CO_TRY(const Answer answer,
         co_await call(std::move(worker), std::move(request), limits_.weights));
  if (answer.status == 200) co_return weights::parse_report(answer.body);
  const Outcome outcome = meaning_of_answer({Call::kLoad, "", order.uri}, answer);
  // A released agent's guard refuses a route that it does not know.
  const bool lacks_route = answer.status == 404 || answer.denial == "forbidden_route";
  if (lacks_route) co_return fail(Error::Kind::kNotFound, "no such route");
  const bool is_denied = outcome.reason == lora::EndpointReason::kAgentDenied;
  co_return fail(is_denied ? Error::Kind::kForbidden : Error::Kind::kBadRequest, outcome.message);
}

Task<HealthOutcome> WorkerClient::health(WorkerAddress worker) {
  const Question question{Call::kHealth, "", ""};
  Result<Health> health = co_await ask_health(std::move(worker));
  if (!health) co_return HealthOutcome{meaning_of_error(question, health.error()), {}};
  co_return HealthOutcome{std::nullopt, *std::move(health)};
}

// Returns the size of the page.
Async<std::size_t> WorkerClient::read_metrics(WorkerAddress worker, CacheMetrics* metrics) {
  http::Request request{.target = "/metrics"};
  if (!worker.name_space.empty()) request.headers.set(kNamespaceHeader, worker.name_space);
  const http::SendOptions options{.deadline = limits_.metrics,
                                  .response_bytes_max = kMetricsPageBytesMax};
  CO_TRY(http::Response response,
         co_await transport_.send(std::move(worker.origin), std::move(request), options));
  const MetricLines::Visitor visit = [metrics](std::string_view line) { metrics->add_line(line); };
  co_return co_await read_metric_lines(std::move(response.body), visit);
}

Task<CacheReset> WorkerClient::reset_prefix_cache(WorkerAddress worker, Backend assumed) {
  // Fifty times what rendering costs the worker, whose page can grow without end.
  constexpr Duration kPausePerByte = std::chrono::microseconds(5);
  Result<CacheMetrics> metrics = CacheMetrics();
  const Result<std::size_t> size = co_await read_metrics(worker, &*metrics);
  if (!size) metrics = std::unexpected(size.error());
  CacheReset reset = co_await reset_prefix_cache(std::move(worker), assumed, std::move(metrics));
  reset.pause = kPausePerByte * static_cast<Duration::rep>(size.value_or(0));
  co_return reset;
}

// The route answers "ok" even if vLLM has refused because requests are running.
Task<CacheReset> WorkerClient::reset_prefix_cache(WorkerAddress worker, Backend assumed,
                                                  Result<CacheMetrics> metrics) {
  if (metrics && metrics->is_unaffected) co_return CacheReset{CacheReset::Kind::kNotNeeded};
  CacheReset reset{CacheReset::Kind::kPending,
                   stale_cache_warning("it is reset when the worker is idle; until then, use "
                                       "another name or restart the pod")};
  if (metrics && !metrics->is_busy) {
    http::Request request{.method = "POST", .target = "/engine/flush_cache"};
    request.headers.set("Content-Type", "application/json");
    request.body = http::text_body("{}");
    const auto answer = co_await call(std::move(worker), std::move(request), limits_.list);
    const bool is_error = answer && answer->said && answer->said->status == "error";
    if (answer && answer->status == 200 && !is_error) co_return CacheReset{};
    if (answer && (answer->status == 404 || answer->status == 405))
      reset = {CacheReset::Kind::kUnsupported, unsupported_worker_warning()};
  }
  if (assumed != Backend::kVllm && !(metrics && metrics->is_vllm)) reset.warning.clear();
  co_return reset;
}

Async<Health> WorkerClient::ask_health(WorkerAddress worker) {
  http::Request request;
  request.target = kHealthPath;
  const Result<Answer> answer = co_await call(std::move(worker), std::move(request), limits_.list);
  co_return health_of(answer);
}

Task<Outcome> WorkerClient::outcome_of(WorkerAddress worker, Question question,
                                       Result<Answer> answer) {
  if (!answer) co_return meaning_of_error(question, answer.error());
  if (!lacks_handlers(*answer)) co_return meaning_of_answer(question, *answer);
  const Result<Health> health = co_await ask_health(std::move(worker));
  co_return meaning_without_handlers(question, health);
}

Async<ServedNames> WorkerClient::served_names(Url frontend) {
  http::Request request{.method = "GET", .target = std::string(kServedModelsPath)};
  CO_TRY(const Answer answer, co_await call(std::move(frontend), std::move(request), limits_.list));
  if (auto names = parse_served_names(answer.body)) co_return *std::move(names);
  co_return fail(Error::Kind::kBadRequest, fmt::format("HTTP {} of /v1/models", answer.status));
}

Async<CountedWorkers> WorkerClient::counted_workers(Url frontend, std::string name) {
  http::Request request{.method = "GET", .target = readiness_path(name)};
  CO_TRY(const Answer answer, co_await call(std::move(frontend), std::move(request), limits_.list));
  if (auto counted = parse_counted_workers(answer.body)) co_return *std::move(counted);
  if (answer.status == 404 && says_unknown_model(answer.body)) co_return CountedWorkers();
  co_return fail(answer.status >= 500 ? Error::Kind::kUnavailable : Error::Kind::kNotFound,
                 fmt::format("HTTP {} of {}", answer.status, readiness_path(name)));
}

Async<Answer> WorkerClient::call(WorkerAddress worker, http::Request request, Duration limit) {
  http::SendOptions options;
  options.deadline = limit;
  options.response_bytes_max = limits_.answer_bytes_max;
  if (!worker.name_space.empty()) request.headers.set(kNamespaceHeader, worker.name_space);
  if (worker.is_terminating) request.headers.set(placement::kTerminatingHeader, "true");
  CO_TRY(http::Response response,
         co_await transport_.send(std::move(worker.origin), std::move(request), options));
  CO_TRY(std::string body,
         co_await http::read_all(std::move(response.body), limits_.answer_bytes_max));
  Answer answer =
      read_answer(response.status, response.headers.get("Content-Type"), std::move(body));
  answer.refusal = placement::read_refusal(response.status, response.headers, answer.body);
  answer.denial = response.headers.get(placement::kDeniedHeader);
  answer.digest = response.headers.get(placement::kDigestHeader);
  co_return answer;
}

}  // namespace dynamod::worker
