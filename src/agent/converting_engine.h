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

  // Call when the agent stops. It removes the copies if the engine's process ends within a few
  // seconds. An agent that stops alone thus keeps them for its engine.
  Task<> remove_copies_after_end(Clock* clock);

 private:
  std::unique_ptr<engine::Engine> engine_;
  adapter::NarrowType type_;
  adapter::Cache cache_;
  Offload& offload_;
  Log log_;
};

}  // namespace dynamod::agent
