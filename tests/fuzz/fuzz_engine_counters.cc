// An engine's /metrics: the same text never looks like progress, and further lines only add.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "agent/progress/signals.h"
#include "base/result.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::agent;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::string_view line = text.substr(0, text.find('\n'));
  const EngineCounters all = read_engine_counters(text);
  const EngineCounters first = read_engine_counters(line);
  DYN_ASSERT(all == read_engine_counters(text));
  DYN_ASSERT(all.tokens >= first.tokens && all.cache_usage >= first.cache_usage);
  DYN_ASSERT(all.is_asleep || !first.is_asleep);
  const auto queue = read_engine_queue(text);
  const auto longer = read_engine_queue(add_to_waiting_gauges(text, 3));
  DYN_ASSERT(queue.has_value() == longer.has_value());
  if (queue) DYN_ASSERT(longer->running == queue->running && longer->waiting >= queue->waiting);
  return 0;
}
