// Reads the signs of progress and the queue in the metrics of vLLM and SGLang. It accepts any
// bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/placement/queue/admission_window.h"
#include "protocol/worker/prefix_cache.h"

namespace dynamod::worker {

struct EngineCounters {
  std::optional<double> tokens = {};  // the sum of its token counters, if it has any
  // vLLM counts a prompt's tokens at the end of its prefill. Until then only this changes.
  double cache_usage = 0;

  friend bool operator==(const EngineCounters&, const EngineCounters&) = default;
};

// The number of a data-parallel rank, or nothing for series without one.
using Rank = std::optional<std::uint32_t>;

struct RankSignals {
  EngineCounters counters = {};
  bool has_cache_usage = false;
  std::size_t running = 0;
  std::optional<std::size_t> waiting = {};
  std::optional<std::size_t> waiting_for_capacity = {};
};

// Each is 0 if the engine does not report it.
struct CacheSize {
  std::uint64_t rank_tokens = 0;     // in one data-parallel rank
  std::uint64_t all_tokens = 0;      // in all of them, which is what older vLLM reports
  std::uint64_t context_tokens = 0;  // the longest request
};

struct EngineSignals {
  std::map<Rank, RankSignals> ranks = {};
  std::optional<bool> is_awake = {};  // false if any rank sleeps
  std::uint64_t cache_tokens = 0;  // the size of its prefix cache: 0 if unknown, and 1 if it is off
  double full_cache_usage = 1;     // the engine counts a share, or else tokens
  CacheSize kv_cache = {};         // It is known also if the prefix cache is off.
  CacheMetrics prefix_cache = {};
  std::uint64_t worker_id = 0;                // Dynamo workers report it from 1.0 on.
  std::optional<std::size_t> in_flight = {};  // Only Dynamo workers report it.
  // See protocol/engines/cpu_lora.h.
  bool has_cpu_block_size = false;
  bool has_cpu_correction = false;

  // `line` is in Prometheus' text format. A malformed one is ignored.
  void add_line(std::string_view line);

  [[nodiscard]] EngineCounters counters() const;
  // Nothing if the engine has no waiting gauge.
  [[nodiscard]] std::optional<placement::EngineQueue> queue() const;
  // The part of the KV cache that running requests use, over all ranks.
  [[nodiscard]] std::optional<double> cache_share() const;
  [[nodiscard]] bool has_several_ranks() const;
  // Counts the requests that run or wait. The engine's gauges stand in for Dynamo's, which is not
  // found if the worker's endpoint has another name.
  [[nodiscard]] std::size_t open_requests() const;
};

// Whether a line or a name is of the metric that grows without end.
[[nodiscard]] bool is_adapter_history(std::string_view line);

// Reads a whole page of metrics at once.
[[nodiscard]] EngineSignals read_engine_signals(std::string_view metrics);

// One of several ranks that runs requests, and whose counters are the same in both readings. If
// `known` is such a rank, it is the result.
[[nodiscard]] Rank find_stuck_rank(const EngineSignals& before, const EngineSignals& after,
                                   Rank known);

// `metrics` with `count` added to the first sample of each waiting gauge.
[[nodiscard]] std::string add_to_waiting_gauges(std::string_view metrics, std::size_t count);

}  // namespace dynamod::worker
