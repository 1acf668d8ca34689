// vLLM 0.14 to 0.36 without Dynamo, by its own API. `load_inplace` is never used: it makes the
// engine read the adapter again with each batch, and die when the files are gone.
#pragma once

#include <functional>
#include <optional>

#include "agent/engine/metrics/metrics_reader.h"
#include "agent/engine/openai_engine.h"

namespace dynamod::engine {

class VllmEngine final : public OpenAiEngine {
 public:
  // Whether the adapter in a directory has fused experts, which a load has to declare.
  using FusedExpertsCheck = std::function<Async<bool>(std::string)>;

  // `metrics` outlives the object. Without it, the engine counts as having none.
  VllmEngine(http::Transport& transport, Url engine, EngineLimits limits = {},
             FusedExpertsCheck has_fused_experts = {}, MetricsReader* metrics = nullptr)
      : OpenAiEngine(transport, std::move(engine), engines::EngineKind::kVllm, limits),
        has_fused_experts_(std::move(has_fused_experts)),
        metrics_(metrics) {}

  // Ready when its routes for adapters are there too.
  [[nodiscard]] Task<EngineHealth> health() override;
  // False for an engine that is only paused: trainers load adapters during a pause.
  [[nodiscard]] Task<bool> is_asleep() override;
  // True before 0.31, and for a version that cannot be read, unless prefix caching is off.
  [[nodiscard]] Async<bool> caches_by_name() override;
  [[nodiscard]] Task<worker::CacheReset> reset_prefix_cache(ResetMode mode) override;

 private:
  [[nodiscard]] Async<> add(std::string name, std::string folder) override;
  [[nodiscard]] Error refusal(const EngineAnswer& answer) const override;
  Async<worker::CacheMetrics> cache_metrics();
  Task<std::optional<bool>> read_awake_gauge();

  FusedExpertsCheck has_fused_experts_;
  MetricsReader* metrics_;
  bool has_sleep_route_ = true;  // until it answers 404
  bool has_slept_ = false;       // and has not woken fully since
  EngineState lora_ = EngineState::kStarting;  // kReady once the routes were seen
};

}  // namespace dynamod::engine
