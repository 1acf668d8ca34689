// Reads the signs of progress and the queue in the metrics of vLLM and SGLang. It accepts any
// bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dynamod::agent {

struct EngineCounters {
  std::optional<double> tokens = {};  // the sum of its token counters, if it has any
  // vLLM counts a prompt's tokens at the end of its prefill. Until then only this changes.
  double cache_usage = 0;
  bool is_asleep = false;
  std::uint64_t cache_tokens = 0;  // the size of its prefix cache: 0 if unknown, and 1 if it is off

  friend bool operator==(const EngineCounters&, const EngineCounters&) = default;
};

// `metrics` is in Prometheus' text format. Malformed lines are ignored.
[[nodiscard]] EngineCounters read_engine_counters(std::string_view metrics);

// In sequences, over all data-parallel ranks.
struct EngineQueue {
  std::size_t running = 0;
  std::size_t waiting = 0;  // where the engine tells them apart, without those that lack a slot

  friend bool operator==(const EngineQueue&, const EngineQueue&) = default;
};

// Nothing if the engine has no waiting gauge.
[[nodiscard]] std::optional<EngineQueue> read_engine_queue(std::string_view metrics);

// `metrics` with `count` added to the first sample of each waiting gauge.
[[nodiscard]] std::string add_to_waiting_gauges(std::string_view metrics, std::size_t count);

}  // namespace dynamod::agent
