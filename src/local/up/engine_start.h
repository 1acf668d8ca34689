// Chooses the settings with which the runtime's vLLM starts on this machine as it is now, from the
// machine's facts and the user's command. It never changes what the user wrote. Pure.
//
// tests/engine_rules/start checks each setting against vLLM's own start-up code.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "local/runtimes/catalog.h"
#include "local/up/engine_command.h"
#include "local/up/gpus.h"

namespace dynamod::cli {

// Every refusal starts with these words.
inline constexpr std::string_view kEngineRefusal = "vLLM cannot start: ";

struct CudaCompiler {
  std::string path = {};    // where FlashInfer and DeepGEMM look for nvcc
  int version = 0;          // 1209 for 12.9; 0 if no nvcc runs at `path`
  bool is_in_path = false;  // PATH has an nvcc, which vLLM takes as a promise that it can compile.
};

struct EngineMachine {
  local::Device device = local::Device::kCpu;
  std::string_view runtime = local::kVllmRuntime;  // The engine is this runtime's vLLM.
  std::vector<Gpu> gpus = {};                      // The engine sees these, in this order.
  // Whether dynamod has written the engine's CUDA_VISIBLE_DEVICES, with nvidia-smi's indexes.
  bool has_assigned_gpus = false;
  bool has_mixed_gpus = false;    // The machine has several models, so CUDA may reorder them.
  bool pages_gpu_memory = false;  // Windows can take memory from other programs for WSL 2.
  CudaCompiler nvcc = {};
  std::uint64_t ram_bytes = 0;  // These two matter for a GPU that shares the CPU's memory.
  std::uint64_t available_ram_bytes = 0;
  std::optional<std::uint64_t> free_shm_bytes = {};  // in the engine's /dev/shm
};

struct EngineModel {
  std::uint64_t weight_bytes = 0;  // of the whole model; 0 if it is not known
  // False if the weights may be much smaller, as when only the config of a quantized model is
  // known.
  bool is_size_certain = false;
  bool has_latent_attention = false;
  bool has_encoder = false;      // `weight_bytes` leaves out an encoder for images or sound.
  std::uint64_t cache_bits = 0;  // 0 unless the checkpoint asks for a quantized KV cache
};

// One line for the user. It explains `setting`, or is a warning or a remark if that is empty.
struct EngineNote {
  std::string setting = {};
  std::string line = {};

  // Notes with the same key say the same, although their measurements may differ a little.
  [[nodiscard]] const std::string& key() const { return setting.empty() ? line : setting; }
};

struct EngineStart {
  std::vector<std::string> flags = {};
  EngineVariables variables = {};
  std::vector<EngineNote> notes = {};
  // The engine takes this share of this much memory on its tightest GPU. Both are 0 if not known.
  double gpu_share = 0;
  std::uint64_t gpu_bytes = 0;
  bool may_lack_memory = false;  // A note warns that the weights may not fit.
  // Names a flag or a part of the model whose GPU memory dynamod cannot estimate; "" if none.
  std::string unestimated_use = {};
};

// Error kUnavailable if the engine is certain to stop; it names the cause and the remedy.
[[nodiscard]] Result<EngineStart> plan_engine_start(const EngineMachine& machine,
                                                    const EngineCommand& command,
                                                    const EngineModel& model);

// Returns the positions in `gpus`, with the most free memory first and those that the runtime
// cannot use last. GPUs that differ by less than a GiB usually keep their order.
[[nodiscard]] std::vector<std::size_t> freest_gpus_first(const std::vector<Gpu>& gpus);

}  // namespace dynamod::cli
