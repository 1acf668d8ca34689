// Reads the signs of progress in the metrics of vLLM and SGLang. It accepts any bytes.
#pragma once

#include <optional>
#include <string_view>

namespace dynamod::agent {

struct EngineCounters {
  std::optional<double> tokens = {};  // the sum of its token counters, if it has any
  // vLLM counts a prompt's tokens at the end of its prefill. Until then only this changes.
  double cache_usage = 0;
  bool is_asleep = false;

  friend bool operator==(const EngineCounters&, const EngineCounters&) = default;
};

// `metrics` is in Prometheus' text format. Malformed lines are ignored.
[[nodiscard]] EngineCounters read_engine_counters(std::string_view metrics);

}  // namespace dynamod::agent
