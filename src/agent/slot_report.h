// Tells the agent's log, its metrics and its viewers what the engine's slots cost. On a cluster
// only the agent has both the engine's flags and the base model's config.
#pragma once

#include <cstdint>
#include <optional>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/judge.h"
#include "base/context.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/telemetry/slot_facts.h"
#include "protocol/worker/engine_signals.h"

namespace dynamod::agent {

class SlotReport {
 public:
  // The gauges are 0 until the base model is known.
  SlotReport(const Context& context, adapter::EngineLimits engine);

  // Both log the cost if it has changed: as a warning if it crowds out the KV cache.
  void set_base(std::optional<adapter::BaseModel> base);
  void set_engine_version(engines::EngineVersion version);

  // Empty until the base model and the size of the engine's KV cache are known.
  [[nodiscard]] std::optional<telemetry::SlotFacts> facts(const worker::CacheSize& cache,
                                                          std::uint64_t node_ram_bytes) const;

 private:
  void update();

  Context context_;
  adapter::EngineLimits engine_;
  std::optional<adapter::BaseModel> base_;
  engines::SlotCost cost_;
};

}  // namespace dynamod::agent
