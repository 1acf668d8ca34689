// vLLM 0.14 to 0.36 without Dynamo, by its own API. `load_inplace` is never used: it makes the
// engine read the adapter again with each batch, and die when the files are gone.
#pragma once

#include <functional>

#include "agent/engine/openai_engine.h"

namespace dynamod::engine {

class VllmEngine final : public OpenAiEngine {
 public:
  // Whether the adapter in a directory has fused experts, which a load has to declare.
  using FusedExpertsCheck = std::function<Async<bool>(std::string)>;

  VllmEngine(http::Transport& transport, Url engine, EngineLimits limits = {},
             FusedExpertsCheck has_fused_experts = {})
      : OpenAiEngine(transport, std::move(engine), engines::EngineKind::kVllm, limits),
        has_fused_experts_(std::move(has_fused_experts)) {}

  // Ready when its routes for adapters are there too.
  [[nodiscard]] Task<EngineHealth> health() override;
  // True before 0.31, and for a version that cannot be read, unless prefix caching is off.
  [[nodiscard]] Async<bool> caches_by_name() override;
  [[nodiscard]] Task<worker::CacheReset> reset_prefix_cache(ResetMode mode) override;

 private:
  [[nodiscard]] Async<> add(std::string name, std::string folder) override;
  [[nodiscard]] Error refusal(const EngineAnswer& answer) const override;
  Async<worker::CacheMetrics> cache_metrics();

  FusedExpertsCheck has_fused_experts_;
  EngineState lora_ = EngineState::kStarting;  // kReady once the routes were seen
};

}  // namespace dynamod::engine
