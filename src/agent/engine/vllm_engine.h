// vLLM 0.14 to 0.32 without Dynamo, by its own API. `load_inplace` is never used: it makes the
// engine read the adapter again with each batch, and die when the files are gone.
#pragma once

#include "agent/engine/openai_engine.h"

namespace dynamod::engine {

class VllmEngine final : public OpenAiEngine {
 public:
  VllmEngine(http::Transport& transport, Url engine, EngineLimits limits = {})
      : OpenAiEngine(transport, std::move(engine), engines::EngineKind::kVllm, limits) {}

  // Ready when its routes for adapters are there too.
  [[nodiscard]] Task<EngineHealth> health() override;
  // True before 0.31, and for a version that cannot be read, unless prefix caching is off.
  [[nodiscard]] Async<bool> caches_by_name() override;
  [[nodiscard]] Task<worker::CacheReset> reset_prefix_cache(ResetMode mode) override;

 private:
  [[nodiscard]] Error refusal(const EngineAnswer& answer) const override;
  Async<worker::CacheMetrics> cache_metrics();

  EngineState lora_ = EngineState::kStarting;  // kReady once the routes were seen
};

}  // namespace dynamod::engine
