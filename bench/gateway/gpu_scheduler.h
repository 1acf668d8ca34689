// A model of vLLM's scheduler: continuous batching, chunked prefill, a KV cache with preemption and
// prefix reuse, and adapter slots. It reads no clock; the caller waits for each step's time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/broadcast.h"
#include "base/lru_map.h"

namespace dynamod::bench {

inline constexpr std::size_t kBlockTokens = 64;

// What LoRA costs vLLM 0.8.5 with Llama 3.1 8B, derived from the logs of Agullo et al.
// (arXiv 2508.08343; github.com/FerranAgulloLopez/GPULLMAdapterOptimization).
struct LoraCosts {
  double swap_us = 6400;          // to copy an adapter from RAM into a batch slot; no step runs
  double adapter_us = 330;        // of a step, for each adapter in it
  double slot_us = 30;            // of a step, for each batch slot, used or not
  std::size_t slot_tokens = 743;  // of the KV cache, for each batch slot
};

inline constexpr LoraCosts kFreeLora{.swap_us = 0, .adapter_us = 0, .slot_us = 0, .slot_tokens = 0};

// Estimates for a model of 8 billion parameters on one H100. Times are in microseconds.
struct GpuOptions {
  std::size_t sequences = 1024;
  std::size_t step_tokens = 8192;
  std::size_t batch_slots = 8;
  std::size_t host_slots = 32;
  std::size_t cache_tokens = 450'000;  // before the batch slots take their share
  double step_us = 9000;
  double token_us = 30;      // for each token that a step computes
  double context_us = 0.04;  // for each that it reads
  double load_us = 100'000;  // no step runs during a load
  LoraCosts lora = {};

  [[nodiscard]] std::size_t slot_tokens() const { return batch_slots * lora.slot_tokens; }

  [[nodiscard]] std::size_t usable_cache_tokens() const { return cache_tokens - slot_tokens(); }
};

struct Sequence {
  std::string adapter;                // "" for the base model
  std::vector<std::uint64_t> blocks;  // of its prompt; each hash includes those before it
  std::size_t prompt = 0;
  std::size_t wanted = 1;
  std::size_t computed = 0;  // its tokens in the KV cache
  std::size_t output = 0;
  bool is_aborted = false;
  bool reports_each_token = true;  // otherwise the first and the last
  Broadcast changed;
};

using SequencePtr = std::shared_ptr<Sequence>;

struct GpuCounters {
  std::size_t running = 0;  // these three as of the last step
  std::size_t waiting = 0;
  std::size_t deferred = 0;  // of the waiting, those without a batch slot
  std::size_t prompt_tokens = 0;
  std::size_t cached_tokens = 0;
  std::size_t output_tokens = 0;
  std::size_t loads = 0;
};

class GpuScheduler {
 public:
  explicit GpuScheduler(const GpuOptions& options)
      : options_(options),
        prefixes_(options.usable_cache_tokens() / kBlockTokens),
        in_memory_(options.host_slots),
        on_gpu_(options.batch_slots) {}

  void add(SequencePtr sequence) { waiting_.push_back(std::move(sequence)); }

  [[nodiscard]] bool is_idle() const { return waiting_.empty() && running_.empty(); }

  // Both return the microseconds for which the GPU is busy. end_step() follows after that time.
  // As in vLLM, an adapter that is loaded also takes the least recently used batch slot.
  [[nodiscard]] double use_adapter(std::string_view name);
  [[nodiscard]] double begin_step();
  void end_step();

  [[nodiscard]] const GpuCounters& counters() const { return counters_; }

 private:
  struct Step {
    std::size_t tokens = 0;
    std::size_t context = 0;
    std::size_t deferred = 0;
    std::set<std::string_view> adapters = {};
    std::vector<SequencePtr> outputs = {};
  };

  // Returns false if it had to preempt.
  [[nodiscard]] bool continue_running();
  void start_waiting();
  [[nodiscard]] double use_adapters_of_step();
  void compute(const SequencePtr& sequence);
  void release(Sequence& sequence);

  GpuOptions options_;
  std::list<SequencePtr> waiting_;
  std::list<SequencePtr> running_;
  std::size_t cache_used_ = 0;
  LruMap<std::uint64_t, bool> prefixes_;
  LruMap<std::string, bool> in_memory_;
  LruMap<std::string, bool> on_gpu_;
  Step step_;
  GpuCounters counters_;
};

}  // namespace dynamod::bench
