// An engine's /metrics: the same text never looks like progress, further lines only add, and it
// does not matter where the pieces of the page end.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "agent/engine/metrics/page_copy.h"
#include "base/result.h"
#include "protocol/worker/engine_signals.h"
#include "protocol/worker/metric_lines.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  using namespace dynamod::engine;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const worker::EngineSignals all = worker::read_engine_signals(text);
  const worker::EngineSignals first = worker::read_engine_signals(text.substr(0, text.find('\n')));
  DYN_ASSERT(all.counters().tokens >= first.counters().tokens);
  DYN_ASSERT(all.counters().cache_usage >= first.counters().cache_usage);
  DYN_ASSERT(all.is_awake == false || first.is_awake != false);
  const auto queue = all.queue();
  const auto longer = worker::read_engine_signals(worker::add_to_waiting_gauges(text, 3)).queue();
  DYN_ASSERT(queue.has_value() == longer.has_value());
  if (queue && longer) DYN_ASSERT(longer->waiting >= queue->waiting);

  if (size > dynamod::worker::MetricLines::kLineBytesMax) return 0;
  PageCopy copy;
  dynamod::worker::MetricLines lines([&copy](std::string_view line) { copy.add_line(line); });
  for (std::size_t at = 0; at < size; at += 7) lines.add(text.substr(at, 7));
  lines.finish();
  const std::string page = std::move(copy).text().value();
  DYN_ASSERT(page.size() == size + (text.empty() || text.ends_with('\n') ? 0 : 1));
  DYN_ASSERT(worker::read_engine_signals(page).counters() == all.counters());
  for (const std::string& name : sample_names_in(page))
    DYN_ASSERT(name.find_first_of("&# %") == std::string::npos);
  return 0;
}
