// The names are those of vLLM 0.31 and SGLang 1.0.
#include "agent/progress/signals.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::agent {

namespace {

constexpr auto kTokenCounters = std::to_array<std::string_view>(
    {"vllm:prompt_tokens_total", "vllm:generation_tokens_total", "sglang:realtime_tokens_total",
     "sglang:prompt_tokens_total", "sglang:generation_tokens_total"});
constexpr auto kCacheGauges =
    std::to_array<std::string_view>({"vllm:kv_cache_usage_perc", "sglang:num_used_tokens"});
constexpr std::string_view kSleepGauge = "vllm:engine_sleep_state";

struct EngineSample {
  std::string_view line;
  std::string_view name;
  std::string_view series;  // the name and the labels
  double value = 0;
};

// `rest` follows the series: the value and an optional time.
std::optional<double> sample_value(std::string_view rest) {
  const std::string_view text = trimmed(rest);
  double value = 0;
  const std::errc error = std::from_chars(text.data(), text.data() + text.size(), value).ec;
  if (error != std::errc() || !std::isfinite(value) || value < 0) return std::nullopt;
  return value;
}

// Visits each well-formed sample.
template <class Visit>
void for_each_sample(std::string_view metrics, const Visit& visit) {
  while (!metrics.empty()) {
    const std::string_view line = metrics.substr(0, metrics.find('\n'));
    metrics.remove_prefix(std::min(metrics.size(), line.size() + 1));
    const std::string_view name = line.substr(0, line.find_first_of("{ "));
    const std::string_view series = line.substr(0, std::max(name.size(), line.rfind('}') + 1));
    if (const auto value = sample_value(line.substr(series.size())))
      visit(EngineSample{line, name, series, *value});
  }
}

enum class QueueGauge : std::uint8_t { kRunning, kWaiting, kWaitingForCapacity };

std::optional<QueueGauge> queue_gauge_of(std::string_view series, std::string_view name) {
  if (name == "vllm:num_requests_running" || name == "sglang:num_running_reqs")
    return QueueGauge::kRunning;
  if (name == "vllm:num_requests_waiting" || name == "sglang:num_queue_reqs")
    return QueueGauge::kWaiting;
  if (name == "vllm:num_requests_waiting_by_reason" && series.contains(R"(reason="capacity")"))
    return QueueGauge::kWaitingForCapacity;
  return std::nullopt;
}

// 0 if the label is absent or no number. `start` is its name with the opening quote.
std::uint64_t number_in_label(std::string_view line, std::string_view start) {
  for (std::size_t at = line.find(start); at != std::string_view::npos;
       at = line.find(start, at + 1)) {
    if (at == 0 || (line[at - 1] != '{' && line[at - 1] != ',')) continue;
    std::uint32_t number = 0;
    std::from_chars(line.data() + at + start.size(), line.data() + line.size(), number);
    return number;
  }
  return 0;
}

// vLLM has one line for each data-parallel rank. A prefix is cached by only one of them.
std::uint64_t cache_tokens_in(std::string_view name, std::string_view series, double value) {
  if (name == "sglang:max_total_num_tokens")
    return static_cast<std::uint64_t>(std::min<double>(value, UINT32_MAX));
  if (name != "vllm:cache_config_info") return 0;
  if (series.contains(R"(enable_prefix_caching="False")")) return 1;
  return number_in_label(series, "num_gpu_blocks=\"") * number_in_label(series, "block_size=\"");
}

}  // namespace

EngineCounters read_engine_counters(std::string_view metrics) {
  EngineCounters counters;
  for_each_sample(metrics, [&counters](const EngineSample& sample) {
    const auto& [line, name, series, value] = sample;
    counters.cache_tokens = std::max(counters.cache_tokens, cache_tokens_in(name, series, value));
    if (std::ranges::count(kTokenCounters, name) > 0) {
      counters.tokens = counters.tokens.value_or(0) + value;
    } else if (std::ranges::count(kCacheGauges, name) > 0) {
      counters.cache_usage += value;
    } else if (name == kSleepGauge && value == 0 && series.contains(R"(sleep_state="awake")")) {
      counters.is_asleep = true;
    }
  });
  return counters;
}

std::optional<EngineQueue> read_engine_queue(std::string_view metrics) {
  constexpr double kSequencesMax = 1e6;
  std::array<std::optional<std::size_t>, 3> sums;  // by QueueGauge
  for_each_sample(metrics, [&](const EngineSample& sample) {
    const auto& [line, name, series, value] = sample;
    const std::optional<QueueGauge> gauge = queue_gauge_of(series, name);
    if (!gauge) return;
    std::optional<std::size_t>& sum = sums.at(std::to_underlying(*gauge));
    sum = sum.value_or(0) + static_cast<std::size_t>(std::min(value, kSequencesMax));
  });
  const auto& [running, waiting, for_capacity] = sums;
  if (!waiting) return std::nullopt;
  return EngineQueue{running.value_or(0), for_capacity.value_or(*waiting)};
}

std::string add_to_waiting_gauges(std::string_view metrics, std::size_t count) {
  std::string edited;
  std::size_t copied = 0;
  std::array<bool, 3> is_done = {true};  // by QueueGauge
  for_each_sample(metrics, [&](const EngineSample& sample) {
    const auto& [line, name, series, value] = sample;
    const std::optional<QueueGauge> gauge = queue_gauge_of(series, name);
    if (!gauge || std::exchange(is_done.at(std::to_underlying(*gauge)), true)) return;
    const auto start = static_cast<std::size_t>(line.data() - metrics.data());
    edited.append(metrics, copied, start + series.size() - copied);
    edited += fmt::format(" {:.1f}", value + static_cast<double>(count));
    copied = start + line.size();
  });
  return edited.append(metrics, copied);
}

}  // namespace dynamod::agent
