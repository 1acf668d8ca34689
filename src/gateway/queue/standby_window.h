// The window that a gateway keeps for an overloaded worker whose agent does not shed load. It
// follows the gauges on the agent's /engine/metrics, which include the agent's own queue. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "protocol/placement/queue/admission_window.h"
#include "protocol/placement/queue/engine_pace.h"
#include "protocol/worker/engine_movement.h"

namespace dynamod::gateway {

// Several gateways need no agreement: each takes a share of the engine that matches its share of
// the engine's requests.
class StandbyWindow {
 public:
  // What the gateway knows of the worker when it asks for the gauges.
  struct Load {
    std::size_t in_flight = 0;  // Counts only this gateway's requests.
    bool has_backlog = false;   // further requests wait for the window
    std::uint32_t active_adapters = 0;
    std::uint32_t batch_slots = 0;  // 0 is no limit
  };

  // Returns SIZE_MAX until the gauges show a queue, and again once the engine has room for all.
  [[nodiscard]] std::size_t size() const { return window_ ? window_->size() : SIZE_MAX; }

  // Returns kKnown unless the last reading lacked the gauges.
  [[nodiscard]] placement::EngineSize engine_size() const { return engine_size_; }

  // Returns whether the engine's token counters have changed, or nothing if it has none.
  std::optional<bool> update(const worker::EngineSignals& signals, const Load& load,
                             SteadyTime now);
  // Notes that the gauges did not arrive.
  void note_silence(SteadyTime now);
  // Calls AdmissionWindow::estimate(). Use it when the last reading is old.
  void estimate(const Load& load, SteadyTime now);

 private:
  std::optional<placement::AdmissionWindow> window_;
  worker::EngineMovement movement_;
  placement::EngineSize engine_size_ = placement::EngineSize::kKnown;
};

}  // namespace dynamod::gateway
