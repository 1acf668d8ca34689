// The names and labels come from protocol/engines/watch_rules.h.
#include "protocol/worker/engine_signals.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <set>
#include <system_error>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "protocol/engines/cpu_lora.h"
#include "protocol/engines/watch_rules.h"

namespace dynamod::worker {

namespace {

using engines::MetricMeaning;

// Both are far above any engine's, and bound what a broken page can cost.
constexpr std::size_t kRanksMax = 4096;
constexpr double kSequencesMax = 1e6;

struct EngineSample {
  const engines::MetricRule* rule = nullptr;
  std::string_view series;  // the name and the labels
  double value = 0;
};

// Nothing unless the line is a well-formed sample of a metric that we read.
std::optional<EngineSample> parse_sample(std::string_view line) {
  const std::string_view name = line.substr(0, line.find_first_of("{ "));
  const engines::MetricRule* rule = engines::find_metric(name);
  if (rule == nullptr || rule->meaning == MetricMeaning::kAdapterHistory) return std::nullopt;
  const std::string_view series = line.substr(0, std::max(name.size(), line.rfind('}') + 1));
  const std::string_view text = trimmed(line.substr(series.size()));  // a time may follow
  double value = 0;
  const std::errc error = std::from_chars(text.data(), text.data() + text.size(), value).ec;
  if (error != std::errc() || !std::isfinite(value) || value < 0) return std::nullopt;
  if (!series.contains(rule->label)) return std::nullopt;
  return EngineSample{rule, series, value};
}

template <class Visit>
void for_each_line(std::string_view text, const Visit& visit) {
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    visit(line);
  }
}

// Nothing if the label is absent or no number.
template <class Number = std::uint32_t>
std::optional<Number> number_in_label(std::string_view series, std::string_view name,
                                      int radix = 10) {
  for (std::size_t at = series.find(name, 1); at != std::string_view::npos;
       at = series.find(name, at + 1)) {
    const std::string_view rest = series.substr(at + name.size());
    if ((series[at - 1] != '{' && series[at - 1] != ',') || !rest.starts_with("=\"")) continue;
    Number number = 0;
    const auto read = std::from_chars(rest.data() + 2, rest.data() + rest.size(), number, radix);
    return read.ec == std::errc() ? std::optional(number) : std::nullopt;
  }
  return std::nullopt;
}

bool is_label_true(std::string_view series, std::string_view name) {
  return series.contains(fmt::format(R"({}="True")", name));
}

// vLLM reports how many of the longest requests fit, and not their length.
CacheSize cache_size_in(const EngineSample& sample) {
  if (sample.rule->meaning == MetricMeaning::kCacheTokens)
    return {.rank_tokens = static_cast<std::uint64_t>(std::min<double>(sample.value, UINT32_MAX))};
  const std::string_view series = sample.series;
  CacheSize size{
      .rank_tokens = number_in_label(series, "kv_cache_size_tokens").value_or(0),
      .all_tokens = std::uint64_t{number_in_label(series, "num_gpu_blocks").value_or(0)} *
                    number_in_label(series, "block_size").value_or(0)};
  constexpr std::string_view kRequests = R"(kv_cache_max_concurrency=")";
  const std::size_t at = series.find(kRequests);
  double requests = 0;
  if (at != std::string_view::npos)
    std::from_chars(series.begin() + at + kRequests.size(), series.end(), requests);
  if (requests >= 1) {
    size.context_tokens =
        static_cast<std::uint64_t>(std::round(static_cast<double>(size.rank_tokens) / requests));
  }
  return size;
}

std::uint64_t cache_tokens_in(const EngineSample& sample) {
  const CacheSize size = cache_size_in(sample);
  if (sample.rule->meaning == MetricMeaning::kCacheTokens) return size.rank_tokens;
  return sample.series.contains(R"(enable_prefix_caching="False")") ? 1 : size.all_tokens;
}

// SGLang repeats a rank's gauges for each pipeline stage, and adds a series for each priority. So
// the largest value counts.
void add_to_rank(RankSignals& rank, const EngineSample& sample) {
  using enum MetricMeaning;
  const MetricMeaning meaning = sample.rule->meaning;
  const auto sequences = static_cast<std::size_t>(std::min(sample.value, kSequencesMax));
  if (meaning == kTokens) rank.counters.tokens = rank.counters.tokens.value_or(0) + sample.value;
  if (meaning == kCacheUsage) rank.counters.cache_usage += sample.value;
  if (meaning == kCacheUsage) rank.has_cache_usage = true;
  if (meaning == kRunning) rank.running = std::max(rank.running, sequences);
  if (meaning == kWaiting) rank.waiting = std::max(rank.waiting.value_or(0), sequences);
  if (meaning == kWaitingForCapacity)
    rank.waiting_for_capacity = std::max(rank.waiting_for_capacity.value_or(0), sequences);
}

}  // namespace

void EngineSignals::add_line(std::string_view line) {
  if (is_adapter_history(line)) return;  // nearly all of a long page
  prefix_cache.add_line(line);
  if (worker_id == 0) worker_id = number_in_label<std::uint64_t>(line, "worker_id", 16).value_or(0);
  const std::optional<EngineSample> sample = parse_sample(line);
  if (!sample) return;
  const MetricMeaning meaning = sample->rule->meaning;
  if (meaning == MetricMeaning::kCacheConfig) {
    const engines::CpuLoraFault& fault = engines::kCpuLoraFault;
    has_cpu_block_size = number_in_label(sample->series, "block_size") == fault.block_size &&
                         !is_label_true(sample->series, fault.chosen_size_label);
    has_cpu_correction = is_label_true(sample->series, fault.corrected_label);
  }
  if (meaning == MetricMeaning::kAwake) {
    is_awake = is_awake.value_or(true) && sample->value > 0;
  } else if (meaning == MetricMeaning::kInFlight) {
    in_flight =
        in_flight.value_or(0) + static_cast<std::size_t>(std::min(sample->value, kSequencesMax));
  } else if (meaning == MetricMeaning::kCacheConfig || meaning == MetricMeaning::kCacheTokens) {
    // A prefix is cached by only one rank.
    cache_tokens = std::max(cache_tokens, cache_tokens_in(*sample));
    kv_cache = cache_size_in(*sample);
    if (meaning == MetricMeaning::kCacheTokens) full_cache_usage = std::max(sample->value, 1.0);
  } else {
    const Rank rank =
        number_in_label(sample->series, engines::watch_rules(sample->rule->engine).rank_label);
    if (ranks.size() < kRanksMax || ranks.contains(rank)) add_to_rank(ranks[rank], *sample);
  }
}

EngineCounters EngineSignals::counters() const {
  EngineCounters sum;
  for (const auto& [number, rank] : ranks) {
    if (rank.counters.tokens) sum.tokens = sum.tokens.value_or(0) + *rank.counters.tokens;
    sum.cache_usage += rank.counters.cache_usage;
  }
  return sum;
}

std::optional<placement::EngineQueue> EngineSignals::queue() const {
  std::size_t sequences = 0;
  std::size_t queues = 0;
  std::size_t shortest = SIZE_MAX;
  for (const auto& [number, rank] : ranks) {
    sequences += rank.running;
    if (!rank.waiting) continue;
    const std::size_t waiting = rank.waiting_for_capacity.value_or(*rank.waiting);
    sequences += waiting;
    shortest = std::min(shortest, waiting);
    ++queues;
  }
  if (queues == 0) return std::nullopt;
  return placement::EngineQueue{sequences - (queues * shortest), queues * shortest};
}

std::optional<double> EngineSignals::cache_share() const {
  const auto caches =
      std::ranges::count_if(ranks, [](const auto& rank) { return rank.second.has_cache_usage; });
  if (caches == 0) return std::nullopt;
  return std::min(1.0, counters().cache_usage / full_cache_usage / static_cast<double>(caches));
}

bool EngineSignals::has_several_ranks() const {
  return ranks.size() - ranks.count(std::nullopt) > 1;
}

std::size_t EngineSignals::open_requests() const {
  std::size_t sequences = 0;
  for (const auto& [number, rank] : ranks) sequences += rank.running + rank.waiting.value_or(0);
  return in_flight.value_or(sequences);
}

bool is_adapter_history(std::string_view line) {
  const engines::MetricRule* rule = engines::find_metric(line.substr(0, line.find('{')));
  return rule != nullptr && rule->meaning == MetricMeaning::kAdapterHistory;
}

EngineSignals read_engine_signals(std::string_view metrics) {
  EngineSignals signals;
  for_each_line(metrics, [&signals](std::string_view line) { signals.add_line(line); });
  return signals;
}

Rank find_stuck_rank(const EngineSignals& before, const EngineSignals& after, Rank known) {
  Rank stuck;
  if (!after.has_several_ranks()) return stuck;
  for (const auto& [number, rank] : after.ranks) {
    const auto earlier = before.ranks.find(number);
    const bool is_stuck = number && rank.running > 0 && rank.counters.tokens &&
                          earlier != before.ranks.end() &&
                          earlier->second.counters == rank.counters;
    if (is_stuck && (!stuck || number == known)) stuck = number;
  }
  return stuck;
}

std::string add_to_waiting_gauges(std::string_view metrics, std::size_t count) {
  std::string edited;
  std::size_t copied = 0;
  std::set<MetricMeaning> pending{MetricMeaning::kWaiting, MetricMeaning::kWaitingForCapacity};
  for_each_line(metrics, [&](std::string_view line) {
    const std::optional<EngineSample> sample = parse_sample(line);
    if (count == 0 || !sample || pending.erase(sample->rule->meaning) == 0) return;
    const auto start = static_cast<std::size_t>(line.data() - metrics.data());
    edited.append(metrics, copied, start + sample->series.size() - copied);
    edited += fmt::format(" {:.1f}", sample->value + static_cast<double>(count));
    copied = start + line.size();
  });
  edited.append(metrics, copied);
  return edited;
}

}  // namespace dynamod::worker
