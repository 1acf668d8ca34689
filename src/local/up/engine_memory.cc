// vLLM checks that its share is free, and later that the weights leave some of it for a KV cache.
#include "local/up/engine_memory.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/result.h"
#include "base/text/size.h"
#include "local/runtimes/catalog.h"
#include "local/up/engine_command.h"
#include "local/up/engine_start.h"
#include "local/up/gpus.h"
#include "local/up/start_draft.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/kv_cache.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::cli {

namespace {

using engines::Option;

constexpr std::uint64_t kMebibyte = std::uint64_t{1} << 20U;
constexpr double kDefaultGpuShare = 0.92;
// vLLM measures the free memory after it has created its CUDA context, and NCCL's buffers if it has
// several ranks. The margins also let a desktop grow a little meanwhile.
constexpr std::uint64_t kContextMarginBytes = 768 * kMebibyte;
constexpr double kContextMarginShare = 0.02;
constexpr std::uint64_t kRanksMarginBytes = 512 * kMebibyte;
// In unified memory, vLLM's own processes and the operating system need room too.
constexpr std::uint64_t kUnifiedMarginBytes = 6144 * kMebibyte;
// CUDA's total lacks the driver's reserve, which nvidia-smi counts and which is less than 5 %.
constexpr double kCudaTotalShareMin = 0.95;
constexpr double kWeightEstimateShareMin = 0.97;
// Besides its weights, an engine needs at least the first amount, and is usable with the second.
constexpr std::uint64_t kEngineBytesMin = 256 * kMebibyte;
constexpr std::uint64_t kUsableEngineBytes = 1536 * kMebibyte;
constexpr double kAdvisedGpuShareMax = 0.98;
// The estimate of the activations holds for vLLM's defaults on an H100.
constexpr std::uint64_t kUsualBatchTokensMax = 8192;
constexpr std::int64_t kUsualBatchSizeMax = 1024;

// Jetson Orin, Jetson Thor and DGX Spark have no memory of their own.
bool has_unified_memory(const Gpu& gpu) {
  return gpu.memory_bytes == 0 &&
         (gpu.capability == 87 || gpu.capability == 110 || gpu.capability == 121);
}

std::uint64_t share_of(std::uint64_t bytes, double share) {
  return static_cast<std::uint64_t>(static_cast<double>(bytes) * share);
}

std::string free_text(const Gpu& gpu) {
  if (!gpu.free_bytes) return fmt::format("GPU {} has {}", gpu.id, size_text(gpu.memory_bytes));
  return fmt::format("GPU {} has {} of {} free", gpu.id, size_text(*gpu.free_bytes),
                     size_text(gpu.memory_bytes));
}

std::string unestimated_memory_use(const StartDraft& draft) {
  const EngineCommand& command = draft.command;
  if (draft.model.has_encoder && !command.flag("--language-model-only"))
    return "the model's encoder for images or sound";
  for (const char* name :
       {"--speculative-config", "--spec-method", "--spec-model", "--hf-overrides",
        "--hf-config-path", "--kv-transfer-config", "--no-enable-chunked-prefill",
        "--specialize-active-lora", "--compilation-config", "--cudagraph-capture-sizes",
        "--max-cudagraph-capture-size"}) {
    if (command.flag(name)) return name;
  }
  if (const auto text = command.flag("--max-num-batched-tokens")) {
    std::uint64_t tokens = UINT64_MAX;
    const char* const end = text->data() + text->size();
    if (std::from_chars(text->data(), end, tokens).ptr != end || tokens > kUsualBatchTokensMax)
      return "--max-num-batched-tokens";
  }
  if (command.options.may_exceed(Option::kBatchSize, kUsualBatchSizeMax)) return "--max-num-seqs";
  const std::string type = draft.option_text(Option::kDtype);
  return type == "float32" || type == "float" ? "--dtype" : "";
}

class MemoryPlanner {
 public:
  explicit MemoryPlanner(StartDraft& draft) : draft_(draft) {}

  // vLLM demands that its whole share is free, whatever the size of the model.
  Result<> fit() {
    const std::vector<Gpu> gpus = measured_gpus();
    const bool is_written = options_.has(Option::kGpuShare);
    const auto is_measured = [](const Gpu& gpu) { return gpu.free_bytes.has_value(); };
    if (!is_written && !gpus_.empty() && std::ranges::none_of(gpus, is_measured)) {
      start_.notes.push_back(
          {"",
           fmt::format("The free memory of GPU {} is not known. If less than 92 % is free, give "
                       "vLLM a lower --gpu-memory-utilization.",
                       gpus_.front().id)});
    }
    if (gpus.empty()) return {};
    const Gpu fullest = std::ranges::min(gpus, {}, [&](const Gpu& gpu) { return free_share(gpu); });
    const Gpu smallest = std::ranges::min(gpus, {}, &Gpu::memory_bytes);
    double share = std::min(kDefaultGpuShare, free_share(fullest));
    if (is_written) {
      const std::string text = draft_.option_text(Option::kGpuShare);
      share = 0;
      std::from_chars(text.data(), text.data() + text.size(), share);
      if (!std::isfinite(share) || share <= 0 || share > 1) return {};
      for (const Gpu& gpu : gpus) CHECK_OK(check_written_share(gpu, share));
      if (has_extensible_cache()) share = std::min(share, free_share(fullest));
    }
    start_.gpu_share = share;
    start_.gpu_bytes = smallest.memory_bytes;
    CHECK_OK(check_weights(share < kDefaultGpuShare && !is_written ? fullest : smallest,
                           std::min(free_share(fullest), kAdvisedGpuShareMax)));
    if (is_written || share <= 0) return {};
    const std::string flag = fmt::format("--gpu-memory-utilization={:.2f}", share);
    if (share < kDefaultGpuShare) {
      draft_.add_flag(flag, free_text(fullest));
    } else if (has_extensible_cache()) {
      draft_.add_flag(flag, "it would otherwise leave no GPU memory to other programs");
    }
    return {};
  }

 private:
  // The newer vLLM sizes its KV cache by the memory that is free after its warm-up. Its share is
  // then only a limit, which is all of the GPU by default. Without the driver's support for virtual
  // memory it behaves as the older one, so the settings must suit both.
  [[nodiscard]] bool has_extensible_cache() const {
    return machine_.runtime == local::kServeRuntime &&
           !command_.flag("--no-enable-extensible-kv-cache") &&
           !engines::read_cache_settings(options_).is_fixed;
  }

  // Returns the largest share, in whole percent, that vLLM will find free.
  [[nodiscard]] double free_share(const Gpu& gpu) const {
    if (!gpu.free_bytes) return 1;
    const std::uint64_t margin =
        std::max(kContextMarginBytes, share_of(gpu.memory_bytes, kContextMarginShare)) +
        (gpus_.size() > 1 ? kRanksMarginBytes : 0);
    const std::uint64_t room = *gpu.free_bytes - std::min(*gpu.free_bytes, margin);
    return std::floor(100 * static_cast<double>(room) / static_cast<double>(gpu.memory_bytes)) /
           100;
  }

  [[nodiscard]] std::vector<Gpu> measured_gpus() const {
    std::vector<Gpu> gpus = gpus_;
    for (Gpu& gpu : gpus) {
      if (!has_unified_memory(gpu)) continue;
      gpu.memory_bytes = machine_.ram_bytes;
      gpu.free_bytes = machine_.available_ram_bytes -
                       std::min(machine_.available_ram_bytes, kUnifiedMarginBytes);
    }
    std::erase_if(gpus, [](const Gpu& gpu) { return gpu.memory_bytes == 0; });
    return gpus;
  }

  // The kernel frees RAM on demand, and so does Windows with a GPU's memory.
  [[nodiscard]] bool is_memory_certain() const {
    return command_.takes_flags && !machine_.pages_gpu_memory &&
           std::ranges::none_of(gpus_, has_unified_memory);
  }

  Result<> check_written_share(const Gpu& gpu, double share) {
    if (!gpu.free_bytes || *gpu.free_bytes >= share_of(gpu.memory_bytes, share)) return {};
    const bool is_far = *gpu.free_bytes < share_of(gpu.memory_bytes, share * kCudaTotalShareMin);
    return draft_.refuse_if(
        is_far && is_memory_certain() && !has_extensible_cache(),
        fmt::format("{}, and --gpu-memory-utilization={} asks for {}; lower or remove that flag, "
                    "or stop the other processes that `nvidia-smi` lists",
                    free_text(gpu), share, size_text(share_of(gpu.memory_bytes, share))));
  }

  // With these flags, the GPU may hold much less than the model's files.
  [[nodiscard]] bool may_shrink_weights() const {
    for (const char* name : {"--quantization-config", "--cpu-offload-gb", "--offload-group-size",
                             "--load-format", "--hf-overrides", "--hf-config-path"}) {
      if (command_.flag(name)) return true;
    }
    return options_.has(Option::kRevision);
  }

  // `gpu` is the one that limits the engine, and `share_max` is free on all of its GPUs.
  Result<> check_weights(const Gpu& gpu, double share_max) {
    const engines::RankCounts ranks = engines::rank_counts(options_);
    // Experts are also divided between the copies of data parallelism.
    const auto parts =
        static_cast<std::uint64_t>(std::max<std::int64_t>(ranks.total().value_or(1), 1));
    const std::uint64_t weights = model_.weight_bytes / parts;
    const std::uint64_t usable = share_of(start_.gpu_bytes, start_.gpu_share);
    if (usable >= weights + kEngineBytesMin) return {};
    start_.may_lack_memory = true;

    // A user who sizes the KV cache is not held to the share.
    const bool is_held = !engines::read_cache_settings(options_).is_fixed;
    const std::uint64_t usable_max = is_held ? usable : gpu.free_bytes.value_or(gpu.memory_bytes);
    const bool knows_weights = model_.is_size_certain && ranks.total() && !may_shrink_weights();
    const std::uint64_t needed_min =
        kEngineBytesMin + (knows_weights ? share_of(weights, kWeightEstimateShareMin) : 0);
    const bool has_no_share = start_.gpu_share == 0;

    std::string remedy = "use a smaller or quantized model, or more GPUs (--tensor-parallel-size)";
    if (share_of(start_.gpu_bytes, share_max) >= weights + kUsableEngineBytes) {
      remedy = fmt::format("give it --gpu-memory-utilization={:.2f}", share_max);
    } else if (share_of(gpu.memory_bytes, kDefaultGpuShare) > weights + kEngineBytesMin) {
      remedy = share_max >= kDefaultGpuShare
                   ? "raise or remove --gpu-memory-utilization"
                   : "stop the other processes that `nvidia-smi` lists, or name another GPU in "
                     "CUDA_VISIBLE_DEVICES";
    }
    const std::string need =
        weights == 0 ? "" : fmt::format(" for about {} of weights", size_text(weights));
    return draft_.refuse_if(is_memory_certain() && (usable_max < needed_min || has_no_share),
                            fmt::format("{}, which leaves it {}{}; {}", free_text(gpu),
                                        size_text(usable), need, remedy));
  }

  StartDraft& draft_;
  const EngineMachine& machine_ = draft_.machine;
  const EngineCommand& command_ = draft_.command;
  const engines::Options& options_ = command_.options;
  const EngineModel& model_ = draft_.model;
  const std::vector<Gpu>& gpus_ = draft_.gpus;
  EngineStart& start_ = draft_.start;
};

}  // namespace

Result<> fit_gpu_memory(StartDraft& draft) {
  draft.start.unestimated_use = unestimated_memory_use(draft);
  return MemoryPlanner(draft).fit();
}

}  // namespace dynamod::cli
