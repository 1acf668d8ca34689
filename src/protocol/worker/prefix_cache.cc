// Reads Prometheus' text format as far as needed, and keeps the ledger.
#include "protocol/worker/prefix_cache.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "protocol/worker/metric_lines.h"

namespace dynamod::worker {

namespace {

// `rest` follows the metric's name: optional labels, the value and an optional time.
bool is_positive(std::string_view rest) {
  if (!rest.starts_with('{') && !rest.starts_with(' ')) return false;  // a longer name
  const std::string_view text = trimmed(rest.substr(rest.rfind('}') + 1));
  double value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value > 0;
}

}  // namespace

void CacheMetrics::add_line(std::string_view line) {
  constexpr std::string_view kRunning = "vllm:num_requests_running";
  if (line.starts_with("vllm:")) is_vllm = true;
  if (line.starts_with("sglang") || line.starts_with("trtllm")) is_unaffected = true;
  if (line.starts_with(kRunning) && is_positive(line.substr(kRunning.size()))) is_busy = true;
  if (!line.starts_with("vllm:cache_config_info{")) return;
  // A Dynamo worker does not report vLLM's version, but the second label is new in 0.31.
  if (line.contains("enable_prefix_caching=\"False\"") ||
      line.contains("effective_attention_block_size=\""))
    is_unaffected = true;
}

CacheMetrics read_cache_metrics(std::string_view text) {
  CacheMetrics metrics;
  MetricLines lines([&metrics](std::string_view line) { metrics.add_line(line); });
  lines.add(text);
  lines.finish();
  return metrics;
}

std::string stale_cache_warning(std::string_view next_step) {
  return fmt::format(
      "vLLM before 0.31 may answer from the prefix cache of the adapter that had this name: {}",
      next_step);
}

std::string unsupported_worker_warning() {
  return stale_cache_warning(
      "this worker cannot reset it; restart the pod, or use another name or Dynamo 1.3 or later");
}

std::optional<std::string> PrefixCacheLedger::unloaded(const std::string& name,
                                                       const std::string& weights) {
  if (last_reset_.kind == CacheReset::Kind::kNotNeeded) return std::nullopt;
  const bool is_mixed = cached_weights(name).value_or(weights) != weights;
  stale_.erase(name);
  unloaded_[name] = {is_mixed ? "" : weights, ++last_mark_};
  if (unloaded_.size() <= kUnloadedMax) return std::nullopt;
  const auto oldest =
      std::ranges::min_element(unloaded_, {}, [](const auto& entry) { return entry.second.mark; });
  return std::move(unloaded_.extract(oldest).key());
}

void PrefixCacheLedger::loaded(const std::string& name, const std::string& weights) {
  const auto earlier = unloaded_.extract(name);
  if (!earlier || (!weights.empty() && earlier.mapped().weights == weights)) return;
  stale_[name] = earlier.mapped().mark;
  retry_at_ = {};
}

bool PrefixCacheLedger::wants_reset(SteadyTime now) const {
  return has_stale() && last_reset_.kind != CacheReset::Kind::kUnsupported &&
         now >= std::max(retry_at_, begun_at_ + last_reset_.pause);
}

std::uint64_t PrefixCacheLedger::begin_reset(SteadyTime now) {
  begun_at_ = now;
  retry_at_ = now + kRetryAfter;
  return last_mark_;
}

std::vector<std::string> PrefixCacheLedger::finish_reset(std::uint64_t mark,
                                                         const CacheReset& reset) {
  const bool is_new_warning = std::exchange(last_reset_, reset).warning != reset.warning;
  std::vector<std::string> changed;
  if (reset.kind == CacheReset::Kind::kPending || reset.kind == CacheReset::Kind::kUnsupported) {
    if (!is_new_warning) return changed;
    for (const auto& [name, unloaded_at] : stale_) changed.push_back(name);
    return changed;
  }
  const auto forgets = [&](const std::string& name, std::uint64_t unloaded_at) {
    if (reset.kind == CacheReset::Kind::kDone && unloaded_at > mark) return false;
    changed.push_back(name);
    return true;
  };
  std::erase_if(stale_, [&](const auto& entry) { return forgets(entry.first, entry.second); });
  std::erase_if(unloaded_,
                [&](const auto& entry) { return forgets(entry.first, entry.second.mark); });
  return changed;
}

std::string PrefixCacheLedger::warning(const std::string& name) const {
  return stale_.contains(name) ? last_reset_.warning : "";
}

std::optional<std::string> PrefixCacheLedger::cached_weights(const std::string& name) const {
  if (stale_.contains(name)) return "";
  const auto found = unloaded_.find(name);
  return found == unloaded_.end() ? std::nullopt : std::optional(found->second.weights);
}

}  // namespace dynamod::worker
