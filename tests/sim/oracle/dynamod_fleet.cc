// A client knows a whole answer by its pieces, whose numbers of tokens must add up.
#include "sim/oracle/dynamod_fleet.h"

#include <algorithm>
#include <array>
#include <iostream>

#include <fmt/format.h>

#include "base/text/number.h"
#include "sim/oracle/bare_fleet.h"
#include "sim/oracle/checks.h"
#include "sim/oracle/stop_times.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kGenerousMaxTokens = 65'536;

ClusterOptions cluster_for(const Workload& workload) {
  const StopTimes times = rendered_stop_times();
  return {.operators = 1,
          .gateways = workload.gateways,
          .workers = std::max(workload.workers, 1),
          .slots = workload.slots,
          .cache_eviction_percent = 0,
          .sequences = workload.sequences,
          .is_real_size = true,
          .has_warm_disks = workload.pool > 0,
          .worker_grace = times.worker_grace,
          .worker_hook = times.worker_hook};
}

std::string model_of(const Ask& ask) {
  return ask.adapter.empty() ? kBaseModel : ask.adapter;
}

// No two prompts share a prefix.
http::Request chat_request(const Ask& ask, std::size_t number) {
  std::string body = fmt::format(R"({{"model":"{}","stream":{},)", model_of(ask), ask.is_streamed);
  if (ask.max_tokens != MaxTokens::kAbsent) {
    body += fmt::format(R"("max_tokens":{},)",
                        ask.max_tokens == MaxTokens::kExact ? ask.tokens() : kGenerousMaxTokens);
  }
  body += fmt::format(R"("messages":[{{"role":"user","content":"{}. {}{}. )", number,
                      kAnswerLengthMark, ask.tokens());
  constexpr std::string_view kEnd = R"("}]})";
  body.reserve(ask.prompt_bytes);
  body.append(ask.prompt_bytes - body.size() - kEnd.size(), 'x').append(kEnd);
  return {.method = "POST",
          .target = "/v1/chat/completions",
          .headers = {{"Content-Type", "application/json"}, {"x-request-id", request_id(number)}},
          .body = http::text_body(std::move(body))};
}

// "" if the text is the whole answer.
std::string flaw_of(std::string_view text, const Ask& ask, std::string_view weights) {
  if (const std::size_t error = text.find(R"("error")"); error != std::string_view::npos)
    return "error " + std::string(text_between(text.substr(error), R"("code":")", '"'));
  if (text.contains(R"("finish_reason":"abort")")) return "aborted";
  constexpr std::string_view kPiece = R"("content":"[)";
  std::size_t tokens = 0;
  for (std::size_t at = text.find(kPiece); at != std::string_view::npos;
       at = text.find(kPiece, at + 1)) {
    const std::string_view piece = text_between(text.substr(at), kPiece, ']');
    if (!piece.starts_with(weights)) return "wrong weights";
    tokens += parse_number<std::size_t>(piece.substr(weights.size() + 1)).value_or(0);
  }
  if (tokens != ask.tokens() || (ask.is_streamed && !text.contains("data: [DONE]")))
    return "incomplete";
  return text_between(text, R"("model":")", '"') == model_of(ask) ? "" : "wrong name";
}

Async<> drain_gateway(GatewayProcess* gateway) {
  const StopTimes times = rendered_stop_times();
  co_await gateway->drain(times.gateway_drain_delay, times.gateway_drain_limit);
  co_return Result<>();
}

}  // namespace

OracleTest::OracleTest(Workload workload)
    : ClusterTest(cluster_for(workload)),
      workload_(std::move(workload)),
      transport_(environment.loop.executor(), environment.loop, environment.pipes),
      rolls_(environment.loop.executor()) {}

void OracleTest::compare() {
  std::cout << fmt::format("seed {}: {}\n", GetParam(), workload_.describe()) << std::flush;
  const Duration grace = environment.options.worker_grace;
  const JobResult bare = run_on_bare_engines(workload_, grace);
  const JobResult handed_back = run_on_bare_engines(workload_, grace, LeftQueue::kRepeated);

  create_models();
  if (workload_.workers == 0) {
    delete_worker();
    run_for(3min);
  }
  environment.note("the job begins");
  const JobResult job = run_job(environment.loop, workload_, *this, (3 * bare.took) + 1h);
  environment.note("the job has ended");
  environment.loop.await(transport_.stop());
  run_for(2s);
  environment.loop.await(rolls_.wait_idle());
  environment.loop.await(rolls_.stop());
  for (GatewayProcess* gateway : running_gateways()) EXPECT_EQ(gateway->memory().used(), 0);

  Comparison comparison{workload_, bare, handed_back, job, environment.histories};
  for (const auto& pod : kubelets.pods())
    comparison.pods[pod->name()] = {pod->deleted_at, pod->killed_at};
  std::cout << fmt::format("seed {}: {}\n", GetParam(), summarize(comparison));
  for (const std::string& breach : find_breaches(comparison)) ADD_FAILURE() << breach;
}

void OracleTest::create_models() {
  const std::vector<std::string> adapters = workload_.adapters();
  // `Replicas` limits an adapter to its holders, so it suits only one with little of the work.
  const auto asks =
      adapters.size() < 2 ? 0 : std::ranges::count(workload_.asks, adapters[1], &Ask::adapter);
  const bool is_minor = 8 * asks <= std::ssize(workload_.asks);
  const std::array kept{kOnEveryWorker, is_minor ? replicas(1) : on_demand_keeping(1),
                        on_demand_keeping(1)};
  for (std::size_t i = 0; i < adapters.size(); ++i)
    models.create(adapters[i], i < workload_.kept ? kept.at(i) : kOnDemandOnly);
  run_for(5s);
  EXPECT_TRUE(settles(2min));
}

// Each is deleted once its replacement is ready.
Async<> OracleTest::replace_gateways() {
  const std::vector<GatewayProcess*> old = running_gateways();
  for (GatewayProcess* gateway : old) {
    GatewayProcess* replacement = &start_gateway();
    while (!replacement->is_ready()) co_await environment.loop.sleep_for(1s);
    endpoints_[gateway].deleted_at = environment.loop.now();
    rolls_.spawn("drain", drain_gateway(gateway));
  }
  co_return Result<>();
}

// If none is ready, the client reaches one anyway, so that the gateway's own answer is judged.
GatewayProcess& OracleTest::next_gateway() {
  std::vector<GatewayProcess*> choices = running_gateways();
  std::erase_if(choices, [this](auto* one) { return endpoints_[one].deleted_at.has_value(); });
  if (std::ranges::any_of(choices, &GatewayProcess::is_ready))
    std::erase_if(choices, [](auto* one) { return !one->is_ready(); });
  return *choices[turn_++ % choices.size()];
}

Task<> OracleTest::ask(std::size_t number, Verdict* verdict) {
  GatewayProcess* gateway = &next_gateway();
  Endpoint* endpoint = &endpoints_[gateway];
  const std::size_t bytes = workload_.asks[number].prompt_bytes;
  verdict->open_requests = ++endpoint->open_requests;
  verdict->open_bytes = endpoint->open_bytes += bytes;
  const Result<> transfer = co_await exchange(gateway, number, verdict);
  if (!transfer) {
    verdict->failure = fmt::format("{} broken connection", verdict->status);
    verdict->detail = transfer.error().message;
  }
  verdict->open_requests = std::max(verdict->open_requests, endpoint->open_requests--);
  verdict->open_bytes = std::max(verdict->open_bytes, endpoint->open_bytes);
  endpoint->open_bytes -= bytes;
  verdict->gateway_deleted_at = endpoint->deleted_at;
  if (gateway->memory().used() > gateway->memory().limit())
    environment.violate(gateway->name() + " exceeds its memory");
}

Async<> OracleTest::exchange(GatewayProcess* gateway, std::size_t number, Verdict* verdict) {
  const Ask wanted = workload_.asks[number];
  const http::SendOptions options;
  CO_TRY(http::Response response, co_await transport_.send(url_of(gateway->address()),
                                                           chat_request(wanted, number), options));
  verdict->status = response.status;
  std::string text;
  for (;;) {
    const Result<std::optional<std::string>> piece = co_await response.body->next();
    if (!piece && !text.contains(R"("error")")) co_return std::unexpected(piece.error());
    if (!piece || !*piece) break;
    if (!verdict->first_output && (*piece)->contains(R"("content")"))
      verdict->first_output = environment.loop.now();
    text += **piece;
  }
  const std::string weights =
      wanted.adapter.empty() ? "base" : models.latest_digest(wanted.adapter);
  const std::string flaw = flaw_of(text, wanted, weights);
  verdict->failure = flaw.empty() ? "" : fmt::format("{} {}", response.status, flaw);
  if (!flaw.empty()) verdict->detail = text_between(text, R"("message":")", '"');
  co_return Result<>();
}

}  // namespace dynamod::sim
