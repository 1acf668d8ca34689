// Fits the shared memory and chooses the GPUs, and then calls the steps that depend on those GPUs.
#include "local/up/engine_start.h"

#include <algorithm>
#include <charconv>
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
#include "local/runtimes/catalog.h"
#include "local/up/engine_command.h"
#include "local/up/engine_compiler.h"
#include "local/up/engine_memory.h"
#include "local/up/gpus.h"
#include "local/up/start_draft.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::cli {

namespace {

using engines::Option;

// vLLM compares its largest queue, of ten chunks of 24 MiB, with the free space.
constexpr std::uint64_t kQueueBytes = std::uint64_t{241} << 20U;
constexpr std::size_t kLocalRanksMax = 1024;

constexpr const char* kMultiprocessing = "VLLM_ENABLE_V1_MULTIPROCESSING";

bool is_too_old(const Gpu& gpu) {
  return gpu.capability != 0 && gpu.capability < local::kCudaNeeds.capability;
}

class StartPlanner {
 public:
  StartPlanner(const EngineMachine& machine, const EngineCommand& command, const EngineModel& model)
      : draft_{machine, command, model} {}

  Result<EngineStart> plan() && {
    CHECK_OK(fit_shared_memory());
    if (machine_.device == local::Device::kCuda) {
      choose_gpus();
      CHECK_OK(fit_gpu_memory(draft_));
      fit_compiler(draft_);
    }
    if (command_.takes_flags && !options_.has(Option::kContextLength)) {
      draft_.add_flag("--max-model-len=auto",
                      "it shortens the context only if one request would not fit in the KV cache");
    }
    return std::move(draft_.start);
  }

 private:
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
        fmt::format("/dev/shm has only {} MiB free", *machine_.free_shm_bytes >> 20U);
    const std::string executor = draft_.option_text(Option::kExecutor);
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
        draft_.add_variables({{kMultiprocessing, "0"}}, room + ", too little for a worker process");
      return {};
    }
    return draft_.refuse_if(command_.takes_flags && (executor.empty() || executor == "mp"),
                            fmt::format("{}, and with {} it needs {} MiB; start the container with "
                                        "--shm-size=2g, or run `mount -o remount,size=2g /dev/shm`",
                                        room, cause, kQueueBytes >> 20U));
  }

  // Sets `draft_.gpus` to the GPUs that the engine will use.
  void choose_gpus() {
    const std::vector<Gpu>& visible = machine_.gpus;
    if (const auto named = command_.flag("--device-ids")) return find_named_gpus(*named);
    const bool is_our_choice =
        command_.takes_flags && !command_.variable("CUDA_VISIBLE_DEVICES") &&
        command_.variable("CUDA_DEVICE_ORDER").value_or("PCI_BUS_ID") == "PCI_BUS_ID" &&
        draft_.option_text(Option::kExecutor) != "ray" &&
        !options_.has(Option::kDataParallelBackend) && visible.size() > local_ranks() &&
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
      ids.push_back(draft_.gpus.emplace_back(visible[position]).id);

    EngineVariables variables;
    const bool is_usual = positions.empty() || positions.back() + 1 == positions.size();
    if (is_our_choice && (!is_usual || machine_.has_mixed_gpus))
      variables["CUDA_VISIBLE_DEVICES"] = fmt::format("{}", fmt::join(ids, ","));
    if (machine_.has_mixed_gpus && (is_our_choice || machine_.has_assigned_gpus))
      variables["CUDA_DEVICE_ORDER"] = "PCI_BUS_ID";
    draft_.add_variables(std::move(variables),
                         is_our_choice ? "no other GPU has more free memory"
                                       : "CUDA then numbers the GPUs as nvidia-smi does");
  }

  // A UUID is left to vLLM, so that nothing is concluded from another GPU.
  void find_named_gpus(std::string_view list) {
    for (const auto part : std::views::split(list, ',')) {
      const std::string_view entry = trimmed(std::string_view(part.begin(), part.end()));
      std::size_t position = machine_.gpus.size();
      std::from_chars(entry.data(), entry.data() + entry.size(), position);
      if (position < machine_.gpus.size()) draft_.gpus.push_back(machine_.gpus[position]);
    }
  }

  StartDraft draft_;
  const EngineMachine& machine_ = draft_.machine;
  const EngineCommand& command_ = draft_.command;
  const engines::Options& options_ = command_.options;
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
