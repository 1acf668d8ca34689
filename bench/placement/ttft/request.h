// A simulated request, and the queue of events that is the simulation's clock. Times are seconds
// since its start.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "protocol/placement/work_meter.h"

namespace dynamod::bench {

// 0 is the base model.
using Adapter = std::uint32_t;

inline constexpr std::uint32_t kBytesPerToken = 4;

[[nodiscard]] inline placement::Version adapter_version(Adapter adapter) {
  if (adapter == 0) return {};
  return {.uid = std::to_string(adapter), .source = "source", .revision = "revision"};
}

[[nodiscard]] inline Duration to_duration(double seconds) {
  return std::chrono::round<Duration>(std::chrono::duration<double>(seconds));
}

struct Request {
  std::size_t id = 0;
  double arrival = 0;
  Adapter adapter = 0;
  std::uint32_t prompt_tokens = 0;
  double output_tokens = 0;
  std::vector<std::uint64_t> blocks = {};  // as the engines cache them; they differ by adapter
  placement::Prompt prompt = {};           // as the gateways and the agents read it

  std::size_t worker = 0;
  double admitted_at = 0;
  placement::WorkMeter::Prefill prefill = {};
  bool was_loaded = true;
  bool was_on_disk = true;
  std::uint32_t cached_tokens = 0;
  double first_token_seconds = 0;
};

class Events {
 public:
  [[nodiscard]] double now() const { return now_; }

  [[nodiscard]] SteadyTime time() const { return SteadyTime(to_duration(now_)); }

  // Events of the same time run in the order of these calls.
  void after(double delay, std::function<void()> event) {
    queue_.emplace(now_ + delay, std::move(event));
  }

  // Needs an event.
  void run_next() {
    const auto next = queue_.extract(queue_.begin());
    now_ = next.key();
    next.mapped()();
  }

 private:
  double now_ = 0;
  std::multimap<double, std::function<void()>> queue_;
};

}  // namespace dynamod::bench
