// vLLM has its routes for adapters only when it is told so twice.
#include "agent/engine/vllm_engine.h"

#include <utility>

#include "base/document/json_fields.h"

namespace dynamod::engine {

namespace {

constexpr const char* kAllow =
    "vLLM has no LoRA routes: start it with --enable-lora and "
    "VLLM_ALLOW_RUNTIME_LORA_UPDATING=True";

constexpr Duration kAwakeGaugeAgeMax = std::chrono::seconds(3);

// The body of /version. From 0.31, the adapter's path is part of the key of its cached blocks.
bool caches_by_path(std::string_view body) {
  const json::value answer = decode_json(body).value_or(json::value());
  const auto version = engines::parse_engine_version(string_at(answer, "version"));
  return version && engines::has_behavior(engines::EngineKind::kVllm, version,
                                          engines::Behavior::kCachesByPath);
}

// The body of /reset_prefix_cache. Older versions do not say whether it worked.
std::optional<bool> reset_verdict(std::string_view body) {
  const json::value answer = decode_json(body).value_or(json::value());
  const json::value* success =
      answer.is_object() ? answer.get_object().if_contains("success") : nullptr;
  if (success == nullptr || !success->is_bool()) return std::nullopt;
  return success->get_bool();
}

}  // namespace

// vLLM reads the field only with --enable-mixed-moe-lora-format.
Async<> VllmEngine::add(std::string name, std::string folder) {
  json::object fields;
  if (has_fused_experts_) {
    const Result<bool> is_fused = co_await has_fused_experts_(folder);
    if (is_fused.value_or(false)) fields["is_3d_lora_weight"] = true;
  }
  const bool sleeps = co_await is_asleep();
  if (sleeps) co_return std::unexpected(asleep_error());
  co_return co_await request_load(std::move(name), std::move(folder), std::move(fields));
}

Error VllmEngine::refusal(const EngineAnswer& answer) const {
  // A route that is missing answers 404 too, in the words of the web framework.
  if (answer.status == 404 && error_text(answer) == "Not Found") {
    return {Error::Kind::kNotFound, kAllow};
  }
  return OpenAiEngine::refusal(answer);
}

Task<EngineHealth> VllmEngine::health() {
  EngineHealth health = co_await OpenAiEngine::health();
  if (health.state != EngineState::kReady) {
    lora_ = EngineState::kStarting;
    has_sleep_route_ = true;
    if (health.cause == HealthCause::kNotListening) has_slept_ = false;
  } else if (has_slept_) {
    // Otherwise a later pause would pass for the same sleep.
    const std::string_view path = engines::watch_rules(traits_.kind).sleep_path;
    const auto sleeping = co_await http_.get(std::string(path), limits_.look);
    if (sleeping && sleeping->status == 200 && !says_yes(path, *sleeping)) has_slept_ = false;
  }
  if (health.state != EngineState::kReady || lora_ == EngineState::kReady) co_return health;
  json::object nothing{{"lora_name", ""}, {"lora_path", ""}};  // refused wherever the route exists
  const auto probe = co_await http_.post(traits_.routes.load, std::move(nothing), limits_.look);
  if (!probe) co_return health_after(probe.error());
  const bool missing = probe->status == 404 || probe->status == 405;
  lora_ = missing ? EngineState::kNoLora : EngineState::kReady;
  co_return EngineHealth{lora_, missing ? kAllow : ""};
}

// The route is also true during a pause, and the gauge is wrong after a partial wake-up before 0.31.
// An engine that is falling asleep answers only afterwards, so silence counts as sleep.
Task<bool> VllmEngine::is_asleep() {
  const engines::WatchRules& rules = engines::watch_rules(traits_.kind);
  if (has_sleep_route_) {
    const auto sleeping = co_await http_.get(std::string(rules.sleep_path), limits_.answer);
    if (!sleeping) co_return sleeping.error().is_timeout();
    has_sleep_route_ = sleeping->status != 404;
    if (has_sleep_route_ && !says_yes(rules.sleep_path, *sleeping)) co_return has_slept_ = false;
  }
  if (!has_sleep_route_) {
    const bool has_slept = metrics_ && metrics_->latest() &&
                           !metrics_->latest()->signals.is_awake.value_or(true);
    if (!has_slept) co_return false;
    const std::optional<bool> is_awake = co_await read_awake_gauge();
    co_return !is_awake.value_or(false);
  }
  if (has_slept_) co_return true;
  const auto paused = co_await http_.get(std::string(rules.pause_path), limits_.answer);
  const std::optional<bool> is_awake = co_await read_awake_gauge();
  has_slept_ = !is_awake.value_or(true);
  co_return !(paused && says_yes(rules.pause_path, *paused) && is_awake.value_or(false));
}

Task<std::optional<bool>> VllmEngine::read_awake_gauge() {
  if (metrics_ == nullptr) co_return std::nullopt;
  MetricsReader::Reading reading = co_await metrics_->read(ReadPriority::kUrgent, limits_.look);
  if (!reading) reading = metrics_->recent(kAwakeGaugeAgeMax);
  co_return reading ? reading->signals.is_awake : std::nullopt;
}

Async<worker::CacheMetrics> VllmEngine::cache_metrics() {
  CO_TRY(const EngineAnswer version, co_await http_.get(traits_.versions.route, limits_.look));
  if (caches_by_path(version.body)) co_return worker::CacheMetrics{.is_unaffected = true};
  if (metrics_ == nullptr) co_return worker::CacheMetrics();
  const auto reading = co_await metrics_->read(ReadPriority::kNormal, limits_.look);
  worker::CacheMetrics metrics;
  if (metrics_->latest()) metrics = metrics_->latest()->signals.prefix_cache;
  if (!reading || !reading->status) metrics.is_busy = true;
  co_return metrics;
}

Async<bool> VllmEngine::caches_by_name() {
  CO_TRY(const worker::CacheMetrics metrics, co_await cache_metrics());
  co_return !metrics.is_unaffected;
}

Task<worker::CacheReset> VllmEngine::reset_prefix_cache(ResetMode mode) {
  using Kind = worker::CacheReset::Kind;
  const auto failed = [](Kind kind, const std::string& next_step) {
    return worker::CacheReset{kind, worker::stale_cache_warning(next_step)};
  };
  const Result<worker::CacheMetrics> metrics = co_await cache_metrics();
  if (metrics && metrics->is_unaffected) co_return worker::CacheReset{Kind::kNotNeeded};
  const bool preempts = mode == ResetMode::kPreempt;
  std::string target = "/reset_prefix_cache";
  if (preempts) target += "?reset_running_requests=true";
  json::object nothing;
  const auto answer = co_await http_.post(std::move(target), std::move(nothing), limits_.answer);
  if (answer && (answer->status == 404 || answer->status == 405)) {
    co_return failed(Kind::kUnsupported,
                     "restart the pod or use another name; to prevent it, upgrade vLLM, or start "
                     "it with VLLM_SERVER_DEV_MODE=1 or --no-enable-prefix-caching");
  }
  if (!answer || answer->status != 200) {
    const std::string cause = answer ? error_text(*answer) : answer.error().message;
    co_return failed(Kind::kPending, "the reset failed and will be retried: " + cause);
  }
  const bool was_idle = metrics && !metrics->is_busy;
  if (reset_verdict(answer->body).value_or(preempts || was_idle)) co_return worker::CacheReset{};
  co_return failed(Kind::kPending, "requests are running; it is reset within two minutes");
}

}  // namespace dynamod::engine
