// vLLM 0.14 to 0.31 without Dynamo, by its own API. `load_inplace` is never used: it makes the
// engine read the adapter again with each batch, and die when the files are gone.
#pragma once

#include "agent/engine/openai_engine.h"

namespace dynamod::engine {

class VllmEngine final : public OpenAiEngine {
 public:
  VllmEngine(http::Transport& transport, Url engine, EngineLimits limits = {})
      : OpenAiEngine(transport, std::move(engine),
                     {"/v1/load_lora_adapter", "/v1/unload_lora_adapter", "cannot be found"},
                     limits) {}

  [[nodiscard]] std::string_view kind() const override { return "vllm"; }

  // Streams that were begun with an adapter may read its files after it was unloaded.
  [[nodiscard]] Duration lingers() const override { return std::chrono::hours(1); }

  // Ready when its routes for adapters are there too.
  [[nodiscard]] Task<EngineHealth> health() override;

 private:
  [[nodiscard]] Error refusal(const EngineAnswer& answer) const override;

  void choose_adapter(json::object& request, const std::string& adapter) const override {
    request["model"] = adapter;
  }

  EngineState lora_ = EngineState::kStarting;  // kReady once the routes were seen
};

}  // namespace dynamod::engine
