// One step for each condition that vLLM has for its start.
#include "local/up/engine_start.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/result.h"
#include "base/text/ascii.h"
#include "base/text/size.h"
#include "local/runtimes/catalog.h"
#include "local/up/engine_command.h"
#include "local/up/gpus.h"
#include "protocol/engines/engine_options.h"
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
constexpr std::uint64_t kEngineBytesMin =
    256 * kMebibyte;  // An engine needs this besides its weights.
// vLLM compares its largest queue, of ten chunks of 24 MiB, with the free space.
constexpr std::uint64_t kQueueBytes = 241 * kMebibyte;
constexpr int kNvccVersionMin = 1209;  // DeepGEMM demands it, and FlashInfer for newer GPUs.
constexpr std::size_t kLocalRanksMax = 1024;

constexpr const char* kMultiprocessing = "VLLM_ENABLE_V1_MULTIPROCESSING";

bool is_too_old(const Gpu& gpu) {
  return gpu.capability != 0 && gpu.capability < local::kCudaNeeds.capability;
}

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

class StartPlanner {
 public:
  StartPlanner(const EngineMachine& machine, const EngineCommand& command, const EngineModel& model)
      : machine_(machine), command_(command), options_(command.options), model_(model) {}

  Result<EngineStart> plan() && {
    CHECK_OK(fit_shared_memory());
    if (machine_.device == local::Device::kCuda) {
      choose_gpus();
      CHECK_OK(fit_gpu_memory());
      fit_compiler();
    }
    if (command_.takes_flags && !options_.has(Option::kContextLength)) {
      add_flag("--max-model-len=auto",
               "it shortens the context only if one request would not fit in the KV cache");
    }
    return std::move(start_);
  }

 private:
  void add_flag(const std::string& flag, const std::string& reason) {
    if (!command_.takes_flags) {
      return warn(fmt::format("{}, and dynamod cannot add flags to this command: give vLLM {}",
                              reason, flag));
    }
    start_.flags.push_back(flag);
    start_.notes.push_back({flag, fmt::format("vLLM gets {}: {}.", flag, reason)});
  }

  // Leaves out the variables that the user has set.
  void add_variables(EngineVariables variables, const std::string& reason) {
    std::erase_if(variables, [this](const auto& entry) { return command_.variable(entry.first); });
    if (variables.empty()) return;
    std::vector<std::string> assignments;
    for (const auto& [name, value] : variables)
      assignments.push_back(fmt::format("{}={}", name, value));
    const std::string setting = fmt::format("{}", fmt::join(assignments, " "));
    start_.notes.push_back({setting, fmt::format("vLLM gets {}: {}.", setting, reason)});
    start_.variables.merge(variables);
  }

  void warn(const std::string& text) { start_.notes.push_back({"", "warning: " + text + "."}); }

  Result<> refuse_if(bool is_certain, const std::string& text) {
    if (is_certain) return fail(Error::Kind::kUnavailable, "vLLM cannot start: " + text);
    warn("vLLM may not start: " + text);
    return {};
  }

  [[nodiscard]] std::string option_text(Option option) const {
    const engines::OptionValue* value = options_.find(option);
    return value == nullptr ? "" : value->word.text;
  }

  [[nodiscard]] std::size_t local_ranks() const {
    const engines::RankCounts ranks = engines::rank_counts(options_);
    const std::int64_t nodes =
        std::max<std::int64_t>(options_.number(Option::kNodeCount).value_or(1), 1);
    std::int64_t count = ranks.total().value_or(1) / nodes;
    if (const auto copies = options_.number(Option::kDataParallelSizeLocal); copies && nodes == 1)
      count = ranks.model.value_or(1) * std::min<std::int64_t>(*copies, kLocalRanksMax);
    if (options_.has(Option::kDataParallelRank) && nodes == 1) count = ranks.model.value_or(1);
    return static_cast<std::size_t>(std::clamp<std::int64_t>(count, 1, kLocalRanksMax));
  }

  // Worker processes talk to the engine through queues in /dev/shm. On CPUs, even one rank has
  // such a process by default.
  Result<> fit_shared_memory() {
    if (machine_.free_shm_bytes.value_or(kQueueBytes) >= kQueueBytes) return {};
    const std::string room =
        fmt::format("/dev/shm has only {} MiB free", *machine_.free_shm_bytes / kMebibyte);
    const std::string executor = option_text(Option::kExecutor);
    const bool is_on_cpus = machine_.device == local::Device::kCpu;
    std::string cause;
    if (engines::rank_counts(options_).model.value_or(1) > 1) {
      cause = "several ranks";
    } else if (executor == "mp") {
      cause = "--distributed-executor-backend=mp";
    } else if (is_on_cpus && command_.variable(kMultiprocessing) == "1") {
      cause = fmt::format("{}=1", kMultiprocessing);
    } else {
      if (is_on_cpus)
        add_variables({{kMultiprocessing, "0"}}, room + ", too little for a worker process");
      return {};
    }
    return refuse_if(command_.takes_flags && (executor.empty() || executor == "mp"),
                     fmt::format("{}, and with {} it needs {} MiB; start the container with "
                                 "--shm-size=2g, or run `mount -o remount,size=2g /dev/shm`",
                                 room, cause, kQueueBytes / kMebibyte));
  }

  // Sets `gpus_` to the GPUs that the engine will use.
  void choose_gpus() {
    const std::vector<Gpu>& visible = machine_.gpus;
    if (const auto named = command_.flag("--device-ids")) return find_named_gpus(*named);
    const bool is_our_choice =
        command_.takes_flags && !command_.variable("CUDA_VISIBLE_DEVICES") &&
        command_.variable("CUDA_DEVICE_ORDER").value_or("PCI_BUS_ID") == "PCI_BUS_ID" &&
        option_text(Option::kExecutor) != "ray" && !options_.has(Option::kDataParallelBackend) &&
        visible.size() > local_ranks() &&
        std::ranges::all_of(visible, [](const Gpu& gpu) { return gpu.free_bytes.has_value(); });
    std::vector<std::size_t> positions = freest_gpus_first(visible);
    if (!is_our_choice) {
      std::ranges::sort(positions);
      // CUDA puts the fastest GPU first, so an old one for the display is not used.
      std::erase_if(positions, [&](std::size_t i) { return is_too_old(visible[i]); });
    }
    positions.resize(std::min(positions.size(), local_ranks()));
    std::ranges::sort(positions);
    std::vector<std::string> ids;
    for (const std::size_t position : positions)
      ids.push_back(gpus_.emplace_back(visible[position]).id);

    EngineVariables variables;
    const bool is_usual = positions.empty() || positions.back() + 1 == positions.size();
    if (is_our_choice && (!is_usual || machine_.has_mixed_gpus))
      variables["CUDA_VISIBLE_DEVICES"] = fmt::format("{}", fmt::join(ids, ","));
    if (machine_.has_mixed_gpus && (is_our_choice || machine_.has_assigned_gpus))
      variables["CUDA_DEVICE_ORDER"] = "PCI_BUS_ID";
    add_variables(std::move(variables), is_our_choice
                                            ? "no other GPU has more free memory"
                                            : "CUDA then numbers the GPUs as nvidia-smi does");
  }

  // A UUID is left to vLLM, so that nothing is concluded from another GPU.
  void find_named_gpus(std::string_view list) {
    for (const auto part : std::views::split(list, ',')) {
      const std::string_view entry = trimmed(std::string_view(part.begin(), part.end()));
      std::size_t position = machine_.gpus.size();
      std::from_chars(entry.data(), entry.data() + entry.size(), position);
      if (position < machine_.gpus.size()) gpus_.push_back(machine_.gpus[position]);
    }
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

  // vLLM demands that its whole share is free, whatever the size of the model.
  Result<> fit_gpu_memory() {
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
      const std::string text = option_text(Option::kGpuShare);
      share = 0;
      std::from_chars(text.data(), text.data() + text.size(), share);
      if (!std::isfinite(share) || share <= 0 || share > 1) return {};
      for (const Gpu& gpu : gpus) CHECK_OK(check_written_share(gpu, share));
    }
    start_.gpu_share = share;
    start_.gpu_bytes = smallest.memory_bytes;
    CHECK_OK(check_weights(share < kDefaultGpuShare && !is_written ? fullest : smallest));
    if (!is_written && share < kDefaultGpuShare && share > 0)
      add_flag(fmt::format("--gpu-memory-utilization={:.2f}", share), free_text(fullest));
    return {};
  }

  // The kernel frees RAM on demand, and so does Windows with a GPU's memory.
  [[nodiscard]] bool is_memory_certain() const {
    return command_.takes_flags && !machine_.pages_gpu_memory &&
           std::ranges::none_of(gpus_, has_unified_memory);
  }

  Result<> check_written_share(const Gpu& gpu, double share) {
    if (!gpu.free_bytes || *gpu.free_bytes >= share_of(gpu.memory_bytes, share)) return {};
    const bool is_far = *gpu.free_bytes < share_of(gpu.memory_bytes, share * kCudaTotalShareMin);
    return refuse_if(
        is_far && is_memory_certain(),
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

  // `gpu` is the one that limits the engine.
  Result<> check_weights(const Gpu& gpu) {
    const engines::RankCounts ranks = engines::rank_counts(options_);
    // Experts are also divided between the copies of data parallelism.
    const auto parts =
        static_cast<std::uint64_t>(std::max<std::int64_t>(ranks.total().value_or(1), 1));
    const std::uint64_t weights = model_.weight_bytes / parts;
    const std::uint64_t usable = share_of(start_.gpu_bytes, start_.gpu_share);
    if (usable >= weights + kEngineBytesMin) return {};
    start_.may_lack_memory = true;

    // A user who sizes the KV cache is not held to the share.
    const bool is_held = options_.has(Option::kGpuShare) && !options_.has(Option::kCacheBytes);
    const std::uint64_t usable_max = is_held ? usable : gpu.free_bytes.value_or(gpu.memory_bytes);
    const bool knows_weights = model_.is_size_certain && ranks.total() && !may_shrink_weights();
    const std::uint64_t needed_min =
        kEngineBytesMin + (knows_weights ? share_of(weights, kWeightEstimateShareMin) : 0);
    const bool has_no_share = start_.gpu_share == 0;

    std::string remedy = "use a smaller or quantized model, or more GPUs (--tensor-parallel-size)";
    if (share_of(gpu.memory_bytes, kDefaultGpuShare) > weights + kEngineBytesMin) {
      remedy = options_.has(Option::kGpuShare)
                   ? "raise or remove --gpu-memory-utilization"
                   : "stop the other processes that `nvidia-smi` lists, or name another GPU in "
                     "CUDA_VISIBLE_DEVICES";
    }
    const std::string need =
        weights == 0 ? "" : fmt::format(" for about {} of weights", size_text(weights));
    return refuse_if(is_memory_certain() && (usable_max < needed_min || has_no_share),
                     fmt::format("{}, which leaves it {}{}; {}", free_text(gpu), size_text(usable),
                                 need, remedy));
  }

  // A GPU of unknown kind may have any capability.
  [[nodiscard]] bool may_have_capability(int least) const {
    return gpus_.empty() || std::ranges::any_of(gpus_, [least](const Gpu& gpu) {
             return gpu.capability == 0 || gpu.capability >= least;
           });
  }

  // FlashInfer and DeepGEMM compile their kernels at the start, and vLLM uses them without asking
  // whether that can work.
  void fit_compiler() {
    const CudaCompiler& nvcc = machine_.nvcc;
    if (nvcc.version >= kNvccVersionMin) return;
    const std::string lack =
        nvcc.version != 0
            ? fmt::format("{} is version {}.{}, and its default kernels need nvcc 12.9 or newer",
                          nvcc.path, nvcc.version / 100, nvcc.version % 100)
            : fmt::format("its default kernels need the CUDA toolkit's nvcc, and there is no {}",
                          nvcc.path);
    EngineVariables variables;
    if (may_have_capability(80)) variables["VLLM_USE_FLASHINFER_SAMPLER"] = "0";
    if (may_have_capability(90)) variables["VLLM_USE_DEEP_GEMM"] = "0";
    for (const auto& [name, value] : variables) {
      if (command_.variable(name).value_or(value) != value) warn_of_compiler("with " + name);
    }
    add_variables(std::move(variables), lack);
    fit_attention(lack);
    if (nvcc.is_in_path && may_have_capability(90))
      warn_of_compiler("with a quantized model or several GPUs, since PATH has an nvcc");
  }

  void fit_attention(const std::string& lack) {
    if (gpus_.empty()) return;
    const int capability = gpus_.front().capability;
    const std::string written = lower(command_.flag("--attention-backend").value_or("") +
                                      command_.flag("--attention-config").value_or(""));
    if (written.contains("flashinfer")) return warn_of_compiler("with FlashInfer's attention");
    // Before and after Hopper, FlashAttention has no FP8 cache.
    const bool has_fp8_cache = option_text(Option::kCacheType).starts_with("fp8");
    const bool prefers_flashinfer =
        capability / 10 == 10 || (has_fp8_cache && capability >= 80 && capability / 10 != 9);
    const bool names_backend = command_.flag("--attention-backend") || written.contains("_attn");
    if (!prefers_flashinfer || names_backend) return;
    // Triton has neither latent attention nor, before Ada, FP8. vLLM refuses two choices.
    if (model_.has_latent_attention || capability < 89 || command_.flag("--attention-config"))
      return warn_of_compiler("with its default attention");
    add_flag("--attention-backend=TRITON_ATTN", lack);
  }

  void warn_of_compiler(const std::string& when) {
    warn(
        fmt::format("vLLM may not start {}: install the CUDA toolkit 12.9 or newer, and name its "
                    "directory in CUDA_HOME",
                    when));
  }

  const EngineMachine& machine_;
  const EngineCommand& command_;
  const engines::Options& options_;
  const EngineModel& model_;
  std::vector<Gpu> gpus_;
  EngineStart start_;
};

}  // namespace

Result<EngineStart> plan_engine_start(const EngineMachine& machine, const EngineCommand& command,
                                      const EngineModel& model) {
  return StartPlanner(machine, command, model).plan();
}

std::vector<std::size_t> freest_gpus_first(const std::vector<Gpu>& gpus) {
  std::vector<std::size_t> positions(gpus.size());
  std::iota(positions.begin(), positions.end(), 0);
  std::ranges::sort(positions, std::ranges::greater(), [&gpus](std::size_t i) {
    const Gpu& gpu = gpus[i];
    return std::tuple(!is_too_old(gpu), gpu.free_bytes.value_or(gpu.memory_bytes) >> 30U,
                      gpus.size() - i);
  });
  return positions;
}

}  // namespace dynamod::cli
