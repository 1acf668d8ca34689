// Reads the signs of progress in the metrics of vLLM and SGLang. It accepts any bytes.
#pragma once

#include <cstdint>
#include <optional>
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

}  // namespace dynamod::agent
