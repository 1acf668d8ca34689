// A step gives each running sequence its next tokens, and then starts waiting ones while it has
// room.
#include "bench/gateway/gpu_scheduler.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace dynamod::bench {

double GpuScheduler::use_adapter(std::string_view name) {
  double microseconds = 0;
  if (in_memory_.find(name) == nullptr) {
    in_memory_.put(std::string(name), true);
    ++counters_.loads;
    microseconds += options_.load_us;
  }
  if (on_gpu_.find(name) == nullptr) {
    on_gpu_.put(std::string(name), true);
    microseconds += options_.lora.swap_us;
  }
  return microseconds;
}

double GpuScheduler::begin_step() {
  step_ = {};
  std::erase_if(waiting_, [](const SequencePtr& one) { return one->is_aborted; });
  if (continue_running()) start_waiting();
  return options_.step_us + (options_.token_us * static_cast<double>(step_.tokens)) +
         (options_.context_us * static_cast<double>(step_.context)) +
         (options_.lora.adapter_us * static_cast<double>(step_.adapters.size())) +
         (options_.lora.slot_us * static_cast<double>(options_.batch_slots)) +
         use_adapters_of_step();
}

void GpuScheduler::end_step() {
  for (const SequencePtr& one : step_.outputs) {
    ++one->output;
    if (one->reports_each_token || one->output == 1 || one->output == one->wanted)
      one->changed.notify_all();
  }
  running_.remove_if([this](const SequencePtr& one) {
    const bool has_ended = one->output == one->wanted || one->is_aborted;
    if (has_ended) release(*one);
    return has_ended;
  });
  counters_.output_tokens += step_.outputs.size();
  counters_.running = running_.size();
  counters_.waiting = waiting_.size();
  counters_.deferred = step_.deferred;
}

// The newest sequences give up their cache, and compute it again later.
bool GpuScheduler::continue_running() {
  const std::size_t before = running_.size();
  while (running_.size() > 1 && cache_used_ + running_.size() > options_.usable_cache_tokens()) {
    release(*running_.back());
    waiting_.splice(waiting_.begin(), running_, std::prev(running_.end()));
  }
  for (const SequencePtr& one : running_) compute(one);
  return running_.size() == before;
}

void GpuScheduler::start_waiting() {
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    Sequence& one = **next;
    if (step_.tokens == options_.step_tokens || running_.size() == options_.sequences) return;
    if (!one.adapter.empty() && !step_.adapters.contains(one.adapter) &&
        step_.adapters.size() == options_.batch_slots) {
      ++step_.deferred;
      ++next;
      continue;
    }
    if (cache_used_ + one.prompt + one.output > options_.usable_cache_tokens()) return;
    const auto is_cached = [this](std::uint64_t block) { return prefixes_.find(block) != nullptr; };
    const auto cached = std::ranges::find_if_not(one.blocks, is_cached) - one.blocks.begin();
    for (auto block = one.blocks.rbegin(); block != one.blocks.rend(); ++block)
      prefixes_.put(*block, true);
    one.computed = static_cast<std::size_t>(cached) * kBlockTokens;
    cache_used_ += one.computed;
    if (one.output == 0) {
      counters_.prompt_tokens += one.prompt;
      counters_.cached_tokens += one.computed;
    }
    compute(*next);
    running_.splice(running_.end(), waiting_, next++);
  }
}

// Adapters that have a batch slot go first, so that a swap evicts none that this step needs.
double GpuScheduler::use_adapters_of_step() {
  double microseconds = 0;
  std::vector<std::string_view> missing;
  for (const std::string_view name : step_.adapters) {
    if (on_gpu_.peek(name) == nullptr) {
      missing.push_back(name);
    } else {
      microseconds += use_adapter(name);
    }
  }
  for (const std::string_view name : missing) microseconds += use_adapter(name);
  return microseconds;
}

void GpuScheduler::compute(const SequencePtr& sequence) {
  Sequence& one = *sequence;
  const std::size_t missing = one.prompt + one.output - one.computed;
  const std::size_t count = std::min(missing, options_.step_tokens - step_.tokens);
  one.computed += count;
  cache_used_ += count;
  step_.tokens += count;
  step_.context += one.computed;
  if (!one.adapter.empty()) step_.adapters.insert(one.adapter);
  if (count == missing) step_.outputs.push_back(sequence);
}

void GpuScheduler::release(Sequence& sequence) {
  cache_used_ -= std::exchange(sequence.computed, 0);
}

}  // namespace dynamod::bench
