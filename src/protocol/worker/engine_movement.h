// Compares successive readings of an engine's metrics, to find whether it has made a step. Pure.
#pragma once

#include <optional>
#include <utility>

#include "protocol/worker/engine_signals.h"

namespace dynamod::worker {

class EngineMovement {
 public:
  struct Change {
    bool has_moved = false;          // The gauges are newer than those of the previous reading.
    std::optional<bool> has_worked;  // It is empty for an engine without token counters.
  };

  // `has_output` says whether the caller has received output since the previous reading.
  [[nodiscard]] Change update(const EngineSignals& signals, bool has_output) {
    const auto gauges = std::exchange(gauges_, signals.queue());
    const EngineCounters counters = std::exchange(counters_, signals.counters());
    const bool has_worked = has_output || counters != counters_;
    return {.has_moved = has_output || gauges != gauges_ || counters.tokens != counters_.tokens,
            .has_worked = counters_.tokens ? std::optional(has_worked) : std::nullopt};
  }

 private:
  std::optional<placement::EngineQueue> gauges_;
  EngineCounters counters_;
};

}  // namespace dynamod::worker
