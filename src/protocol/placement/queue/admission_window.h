// Decides how many requests the engine gets at a time: what it can run, and a few more, so that its
// batch stays full while the rest wait in a fair queue. It does no I/O and reads no clock.
//
// A request with many prompts or a large `n` cannot be split, so later requests wait inside the
// engine until all its sequences have started. Without the engine's gauges there is no window, and
// only batch slots and loads are shared fairly.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/system/clock.h"

namespace dynamod::placement {

// The engine's gauges, counted in sequences over all data-parallel ranks.
struct EngineQueue {
  // It includes those that wait only because their rank is fuller than another.
  std::size_t running = 0;
  // The shortest queue of any rank, times the number of ranks. Sequences that lack a batch slot are
  // left out if the engine reports them separately.
  std::size_t waiting = 0;

  friend bool operator==(const EngineQueue&, const EngineQueue&) = default;
};

// Returns how many requests should wait in the engine, to replace finished ones without a pause.
[[nodiscard]] std::size_t reserve_for(std::size_t running);

// The window grows like TCP's slow start: the step doubles while the engine runs all that it gets.
// Once requests wait in the engine, the window is what it runs plus a small reserve.
class AdmissionWindow {
 public:
  // The window has this size before the first sample, and after a time without load.
  static constexpr std::size_t kInitial = 16;

  // A GPU prefills this many tokens in about a second. It bounds what a burst can put before
  // another tenant.
  static constexpr double kBurstTokens = 32'000;

  struct Sample {
    std::optional<EngineQueue> engine = std::nullopt;  // nothing if it has no waiting gauge
    // Engines update their gauges after a step, so without this they may be older than the last
    // requests.
    bool has_moved = true;
    std::size_t in_flight = 0;
    bool has_backlog = false;  // requests wait for the window, and not for a batch slot
  };

  // What the agent sees without the engine's help.
  struct Traffic {
    std::size_t in_flight = 0;
    std::size_t streams = 0;         // Counts the requests in flight that are streams.
    std::size_t silent_streams = 0;  // Counts the streams without output so far.
  };

  [[nodiscard]] std::size_t size() const { return size_; }

  // Returns true if the engine's gauges are unavailable, in which case nothing is held back.
  [[nodiscard]] bool is_unlimited() const { return size_ == SIZE_MAX; }

  // Returns true if estimate() has grown the window by half since the last sample. Requests may
  // then be timing out inside the engine, where the fair queue cannot reorder them.
  [[nodiscard]] bool is_guessed() const { return 3 * estimated_growth_ >= size_; }

  void update(const Sample& sample, SteadyTime now);
  // Grows the window cautiously without the gauges. Call it when requests wait for the window and
  // the last sample is old, which happens because a costly metrics page is read rarely.
  void estimate(const Traffic& traffic, SteadyTime now);
  // Notes that the engine's metrics did not arrive. Three failures in a row lift the limit.
  void note_silence(SteadyTime now);
  // A request with `tokens` of input finds the window full and no queue. The window grows for it at
  // once, if the engine has run that many before and has not had kBurstTokens since it was sampled.
  void stretch(double tokens);
  // Resets the window, since later requests may have other sizes. Only stretch() still uses the
  // capacity that was learned.
  void note_idle();

 private:
  [[nodiscard]] std::size_t note_growth(std::size_t running, SteadyTime now);
  void probe(std::size_t by, Duration interval, SteadyTime now);
  void grow(const Sample& sample, const EngineQueue& engine, SteadyTime now);

  std::size_t size_ = kInitial;
  std::size_t step_ = kInitial;
  std::size_t estimated_growth_ = 0;  // Counts what estimate() has added since the last sample.
  std::size_t proven_ = 0;            // requests that the engine has run at once
  double burst_tokens_ = 0;
  std::size_t running_ = 0;  // The last sample found this many running.
  std::size_t growth_ = 0;   // running_ grew by this much at its last change.
  SteadyTime grown_at_ = {};
  unsigned silences_ = 0;
  bool is_full_ = false;  // every rank had a queue at the last sample
  SteadyTime changed_at_ = {};
};

}  // namespace dynamod::placement
