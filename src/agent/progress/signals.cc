// The names are those of vLLM 0.31 and SGLang 1.0.
#include "agent/progress/signals.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "base/text/ascii.h"

namespace dynamod::agent {

namespace {

constexpr auto kTokenCounters = std::to_array<std::string_view>(
    {"vllm:prompt_tokens_total", "vllm:generation_tokens_total", "sglang:realtime_tokens_total",
     "sglang:prompt_tokens_total", "sglang:generation_tokens_total"});
constexpr auto kCacheGauges =
    std::to_array<std::string_view>({"vllm:kv_cache_usage_perc", "sglang:num_used_tokens"});
constexpr std::string_view kSleepGauge = "vllm:engine_sleep_state";

// `rest` follows the metric's name: optional labels, the value and an optional time.
std::optional<double> sample_value(std::string_view rest) {
  const std::string_view text = trimmed(rest.substr(rest.rfind('}') + 1));
  double value = 0;
  const std::errc error = std::from_chars(text.data(), text.data() + text.size(), value).ec;
  if (error != std::errc() || !std::isfinite(value) || value < 0) return std::nullopt;
  return value;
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
std::uint64_t cache_tokens_in(std::string_view name, std::string_view line, double value) {
  if (name == "sglang:max_total_num_tokens")
    return static_cast<std::uint64_t>(std::min<double>(value, UINT32_MAX));
  if (name != "vllm:cache_config_info") return 0;
  if (line.contains(R"(enable_prefix_caching="False")")) return 1;
  return number_in_label(line, "num_gpu_blocks=\"") * number_in_label(line, "block_size=\"");
}

}  // namespace

EngineCounters read_engine_counters(std::string_view metrics) {
  EngineCounters counters;
  while (!metrics.empty()) {
    const std::string_view line = metrics.substr(0, metrics.find('\n'));
    metrics.remove_prefix(std::min(metrics.size(), line.size() + 1));
    const std::string_view name = line.substr(0, line.find_first_of("{ "));
    const std::optional<double> value = sample_value(line.substr(name.size()));
    if (!value) continue;
    counters.cache_tokens = std::max(counters.cache_tokens, cache_tokens_in(name, line, *value));
    if (std::ranges::count(kTokenCounters, name) > 0) {
      counters.tokens = counters.tokens.value_or(0) + *value;
    } else if (std::ranges::count(kCacheGauges, name) > 0) {
      counters.cache_usage += *value;
    } else if (name == kSleepGauge && *value == 0 && line.contains(R"(sleep_state="awake")")) {
      counters.is_asleep = true;
    }
  }
  return counters;
}

}  // namespace dynamod::agent
