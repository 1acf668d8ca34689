// Hands vLLM converted copies of adapters (adapter/cache/converted_copies.h), so that a load stops
// its loop for a shorter time. Callers see only the originals' directories. If there is no copy, or
// the engine refuses it, the engine gets the original.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "adapter/cache/cache.h"
#include "adapter/convert/narrow_floats.h"
#include "agent/engine/engine_wrapper.h"
#include "base/log.h"
#include "base/system/clock.h"
#include "base/system/offload.h"

namespace dynamod::agent {

class ConvertingEngine final : public engine::EngineWrapper {
 public:
  // `offload` outlives the object. `type` is that of the engine's LoRA weights.
  ConvertingEngine(std::unique_ptr<engine::Engine> engine, adapter::NarrowType type,
                   adapter::CacheOptions cache, Offload& offload, Log log);

  [[nodiscard]] Async<> load(std::string name, std::string folder) override;
  [[nodiscard]] Async<std::vector<engine::HeldAdapter>> list() override;
  // Also removes the copies if the engine's process has ended.
  [[nodiscard]] Task<engine::EngineHealth> health() override;

 private:
  std::unique_ptr<engine::Engine> engine_;
  adapter::NarrowType type_;
  adapter::Cache cache_;
  Offload& offload_;
  Log log_;
};

// Checks the health of a ConvertingEngine, or of its wrapper, until the engine's process has ended
// or a few seconds have passed. An agent that stops with its pod thus leaves no copies, and one
// that stops alone keeps them for the engine.
Task<> wait_for_engine_end(engine::Engine* engine, Clock* clock);

}  // namespace dynamod::agent
