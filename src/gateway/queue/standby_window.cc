#include "gateway/queue/standby_window.h"

#include <algorithm>

namespace dynamod::gateway {

namespace {

// The agent adds its queue to one rank's gauge, so the whole queue counts once every rank has one.
std::optional<placement::EngineQueue> queue_with_agent(const worker::EngineSignals& signals) {
  const std::optional<placement::EngineQueue> by_rank = signals.queue();
  if (!by_rank || by_rank->waiting == 0) return by_rank;
  std::size_t running = 0;
  for (const auto& [number, rank] : signals.ranks) running += rank.running;
  return placement::EngineQueue{running, by_rank->running + by_rank->waiting - running};
}

// That queue also has the requests that only lack a batch slot. Holding back others for them would
// empty the batch, so their expected share counts as running.
void discount_slot_waits(placement::EngineQueue& queue, const StandbyWindow::Load& load) {
  if (load.batch_slots == 0 || load.active_adapters <= load.batch_slots) return;
  const std::size_t expected = (queue.running + queue.waiting) *
                               (load.active_adapters - load.batch_slots) / load.active_adapters;
  const std::size_t without_slot = std::min(queue.waiting, expected);
  queue.waiting -= without_slot;
  queue.running += without_slot;
}

}  // namespace

std::optional<bool> StandbyWindow::update(const worker::EngineSignals& signals, const Load& load,
                                          SteadyTime now) {
  std::optional<placement::EngineQueue> gauges = queue_with_agent(signals);
  const auto [has_moved, has_worked] = movement_.update(signals, false);
  engine_size_ = gauges ? placement::EngineSize::kKnown : placement::EngineSize::kUnknown;
  if (gauges) discount_slot_waits(*gauges, load);
  if (!gauges || (gauges->waiting == 0 && !load.has_backlog)) {
    window_.reset();
  } else if (window_) {
    window_->update({gauges, has_moved, load.in_flight, load.has_backlog}, now);
  } else if (gauges->waiting > placement::reserve_for(gauges->running)) {
    window_.emplace().update({gauges, true, load.in_flight, load.has_backlog}, now);
  }
  return has_worked;
}

void StandbyWindow::note_silence(SteadyTime now) {
  if (window_) window_->note_silence(now);
}

void StandbyWindow::estimate(const Load& load, SteadyTime now) {
  if (window_ && load.has_backlog) window_->estimate({.in_flight = load.in_flight}, now);
}

}  // namespace dynamod::gateway
