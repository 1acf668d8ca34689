// Outcomes of src/protocol/worker as Results.
#include "agent/engine/dynamo_engine.h"

#include <charconv>
#include <utility>

#include <fmt/format.h>

namespace dynamod::engine {

namespace {

using Kind = worker::Outcome::Kind;

constexpr int kAsksMax = 32;  // until a frontend chooses the one worker that is meant

std::unexpected<Error> to_error(const worker::Outcome& outcome) {
  auto kind = Error::Kind::kInvalid;
  if (outcome.reason == lora::EndpointReason::kUnreachable) kind = Error::Kind::kUnavailable;
  if (outcome.reason == lora::EndpointReason::kEngineDenied) kind = Error::Kind::kUnauthorized;
  if (outcome.kind == Kind::kUnknown) kind = Error::Kind::kTimeout;
  return fail(kind, outcome.message);
}

}  // namespace

Async<> DynamoEngine::load(std::string name, std::string folder) {
  const worker::LoadRequest wanted{name, "file://" + folder};
  worker::Outcome outcome = co_await client_.load(url_, wanted);
  if (outcome.kind == Kind::kAlreadyThere) {
    // It keeps what it had, and nobody knows what that is.
    CO_CHECK(co_await unload(name));
    outcome = co_await client_.load(url_, wanted);
  }
  if (outcome.ok()) co_return Result<>();
  co_return to_error(outcome);
}

Async<> DynamoEngine::unload(std::string name) {
  const worker::Outcome outcome = co_await client_.unload(url_, std::move(name));
  if (outcome.ok()) co_return Result<>();
  co_return to_error(outcome);
}

Async<std::vector<HeldAdapter>> DynamoEngine::list() {
  worker::ListOutcome listed = co_await client_.list(url_);
  if (listed.failure) co_return to_error(*listed.failure);
  std::vector<HeldAdapter> adapters;
  for (std::string& name : listed.names) adapters.push_back({std::move(name), ""});
  co_return adapters;
}

Async<NextToken> DynamoEngine::next_token(std::string adapter) {
  if (!frontend_) {
    co_return fail(Error::Kind::kInvalid,
                   "a Dynamo worker answers through its frontend alone: start the agent with "
                   "--frontend-url and --base-model");
  }
  const Duration limit = EngineLimits().answer;
  json::object request = next_token_request(adapter.empty() ? base_model_ : adapter);
  if (adapter.empty()) co_return co_await frontend_->next_token(std::move(request), limit);
  // Another worker may hold other weights under this name. Some ways of routing go where they are
  // told, the others tell where they went.
  CO_TRY(const std::uint64_t self, co_await number());
  request["nvext"] =
      json::object{{"backend_instance_id", self}, {"extra_fields", json::array{"worker_id"}}};
  for (int asks = 0; asks < kAsksMax; ++asks) {
    CO_TRY(NextToken next, co_await frontend_->next_token(request, limit));
    if (next.worker == self || next.worker == 0) co_return next;
  }
  co_return fail(Error::Kind::kUnavailable, "the frontend asks other workers only");
}

// Of this worker among those of a frontend; 0 of versions before 1.0, which do not tell it.
Async<std::uint64_t> DynamoEngine::number() {
  constexpr std::string_view kLabel = "worker_id=\"";
  CO_TRY(const EngineAnswer metrics, co_await worker_.get("/metrics", EngineLimits().look));
  const auto place = metrics.body.find(kLabel);
  std::uint64_t number = 0;
  if (place == std::string::npos) co_return number;
  const std::string_view digits = std::string_view(metrics.body).substr(place + kLabel.size());
  std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
  co_return number;
}

Task<EngineHealth> DynamoEngine::health() {
  const auto answer = co_await worker_.get(std::string(worker::kHealthPath), EngineLimits().look);
  if (!answer) co_return health_after(answer.error());
  const Result<worker::Health> seen = worker::parse_health(answer->body);
  if (!seen) {
    co_return EngineHealth{
        EngineState::kStarting,
        fmt::format("HTTP {} of /health: {}", answer->status, seen.error().message)};
  }
  if (!seen->ready) co_return EngineHealth{EngineState::kStarting, "the worker starts"};
  if (seen->can_load()) co_return EngineHealth{EngineState::kReady, ""};
  co_return EngineHealth{EngineState::kNoLora,
                         "the worker has no LoRA: start it with DYN_LORA_ENABLED=true and "
                         "--enable-lora"};
}

Async<bool> DynamoEngine::caches_by_name() {
  CO_TRY(const worker::CacheMetrics metrics, co_await client_.cache_metrics(url_));
  co_return !metrics.is_unaffected;
}

Task<worker::CacheReset> DynamoEngine::reset_prefix_cache(ResetMode /*mode*/) {
  return client_.reset_prefix_cache(url_, worker::Backend::kVllm);
}

}  // namespace dynamod::engine
