// Outcomes of src/protocol/worker as Results.
#include "agent/engine/dynamo_engine.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"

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
  const bool sleeps = co_await is_asleep();
  if (sleeps) co_return std::unexpected(asleep_error());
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
  const std::string base = base_names_.empty() ? base_model_ : base_names_.front();
  json::object request = next_token_request(adapter.empty() ? base : adapter);
  if (adapter.empty()) co_return co_await frontend_->next_token(std::move(request), limit);
  // Another worker may hold other weights under this name. Some ways of routing go where they are
  // told, the others tell where they went.
  CO_TRY(const worker::EngineSignals signals, co_await last_signals());
  const std::uint64_t self = signals.worker_id;
  request["nvext"] =
      json::object{{"backend_instance_id", self}, {"extra_fields", json::array{"worker_id"}}};
  for (int asks = 0; asks < kAsksMax; ++asks) {
    CO_TRY(NextToken next, co_await frontend_->next_token(request, limit));
    if (next.worker == self || next.worker == 0) co_return next;
  }
  co_return fail(Error::Kind::kUnavailable, "the frontend asks other workers only");
}

// New ones if the budget allows.
Async<worker::EngineSignals> DynamoEngine::last_signals() {
  if (metrics_ == nullptr) co_return worker::EngineSignals();
  (void)co_await metrics_->read(ReadPriority::kNormal, EngineLimits().look);
  const MetricsReader::Reading reading = metrics_->latest();
  if (!reading) co_return fail(Error::Kind::kTimeout, "the worker's metrics have not arrived");
  CO_CHECK(reading->status);
  co_return reading->signals;
}

Task<bool> DynamoEngine::is_asleep() {
  const Result<worker::EngineSignals> signals = co_await last_signals();
  co_return signals && !signals->is_awake.value_or(true);
}

std::uint32_t sequences_in_metadata(std::string_view body) {
  constexpr std::int64_t kFactorMax = 65'535;
  const Result<json::value> metadata = decode_json(body);
  if (!metadata || !metadata->is_object()) return 0;
  std::int64_t most = 0;
  // The cards of adapters may lack the numbers.
  for (const auto& [key, card] : object_in(metadata->get_object(), "model_cards")) {
    if (!card.is_object()) continue;
    const json::object& config =
        object_in(object_in(card.get_object(), "card_json"), "runtime_config");
    most = std::max(
        most,
        std::clamp<std::int64_t>(integer_in(config, "max_num_seqs"), 0, kFactorMax) *
            std::clamp<std::int64_t>(integer_in(config, "data_parallel_size"), 1, kFactorMax));
  }
  return static_cast<std::uint32_t>(most);
}

std::vector<std::string> base_names_in_metadata(std::string_view body) {
  const Result<json::value> metadata = decode_json(body);
  if (!metadata || !metadata->is_object()) return {};
  std::vector<std::string> names;
  for (const auto& [key, card] : object_in(metadata->get_object(), "model_cards")) {
    const bool is_adapter =
        !string_at(card, "model_suffix").empty() || !string_at(card, "card_json.lora.name").empty();
    std::string name = string_at(card, "card_json.display_name");
    if (!is_adapter && !name.empty()) names.push_back(std::move(name));
  }
  return names;
}

// Only workers with Kubernetes discovery serve their metadata.
Task<placement::DynamoInstance> DynamoEngine::find_instance(SteadyTime since) {
  const Result<worker::EngineSignals> signals = co_await last_signals();
  if (!signals || signals->worker_id == 0 || metrics_->latest()->time < since)
    co_return placement::DynamoInstance();
  const auto metadata = co_await worker_.get("/metadata", EngineLimits().look);
  if (!metadata && metadata.error().is_timeout()) co_return placement::DynamoInstance();
  if (metadata) base_names_ = base_names_in_metadata(metadata->body);
  co_return placement::DynamoInstance{signals->worker_id,
                                      metadata ? sequences_in_metadata(metadata->body) : 0};
}

// A failed read says nothing of the requests, so the count before it stands.
Task<std::optional<std::size_t>> DynamoEngine::open_requests(SteadyTime since) {
  if (metrics_ == nullptr) co_return 0;
  (void)co_await metrics_->read(ReadPriority::kNormal, EngineLimits().look);
  const MetricsReader::Reading reading = metrics_->latest();
  if (reading && reading->status && *reading->status < 500) counted_ = reading;
  if (!counted_ || counted_->time < since) co_return std::nullopt;
  co_return counted_->signals.open_requests();
}

Task<EngineHealth> DynamoEngine::health() {
  const auto answer = co_await worker_.get(std::string(worker::kHealthPath), EngineLimits().look);
  if (!answer && answer.error().kind == Error::Kind::kUnavailable && metrics_ != nullptr)
    metrics_->note_restart();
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
  CO_TRY(const worker::EngineSignals signals, co_await last_signals());
  co_return !signals.prefix_cache.is_unaffected;
}

Task<worker::CacheReset> DynamoEngine::reset_prefix_cache(ResetMode /*mode*/) {
  // Only a new reading shows that the worker is idle.
  Result<worker::CacheMetrics> metrics = worker::CacheMetrics{.is_busy = true};
  if (metrics_ != nullptr) {
    const auto reading = co_await metrics_->read(ReadPriority::kNormal, EngineLimits().look);
    if (reading && reading->status) metrics = reading->signals.prefix_cache;
  }
  co_return co_await client_.reset_prefix_cache(url_, worker::Backend::kVllm, std::move(metrics));
}

}  // namespace dynamod::engine
