// Looks where the engine itself will look.
#include "local/up/engine_facts.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include <unistd.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/slot_model.h"
#include "base/async.h"
#include "base/result.h"
#include "base/system/env.h"
#include "base/system/folders.h"
#include "base/system/processes.h"
#include "local/demo/capacity.h"
#include "local/runtimes/catalog.h"
#include "local/up/engine_start.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_rules.h"

namespace dynamod::cli {

namespace {

constexpr std::chrono::seconds kNvccLimit(20);
constexpr std::size_t kConfigFileBytesMax = std::size_t{4} << 20U;

// This follows get_cuda_path() in FlashInfer's jit/cpp_ext.py.
CudaCompiler locate_nvcc(const Env& env, const Folders& folders) {
  CudaCompiler nvcc{.path = "/usr/local/cuda/bin/nvcc"};
  const std::string path = env.get("PATH");
  for (const auto directory : std::views::split(path, ':')) {
    const std::string program = std::string(directory.begin(), directory.end()) + "/nvcc";
    if (!nvcc.is_in_path && folders.status(program)) nvcc = {.path = program, .is_in_path = true};
  }
  if (const std::string home = env.get("CUDA_HOME", env.get("CUDA_PATH")); !home.empty())
    nvcc.path = home + "/bin/nvcc";
  return nvcc;
}

// Reads "Cuda compilation tools, release 13.0, V13.0.88" as 1300.
int nvcc_version(std::string_view text) {
  constexpr std::string_view kMark = "release ";
  const std::size_t at = text.find(kMark);
  if (at == std::string_view::npos) return 0;
  const char* const end = text.data() + text.size();
  std::uint8_t major = 0;
  std::uint8_t minor = 0;
  const char* const dot = std::from_chars(text.data() + at + kMark.size(), end, major).ptr;
  if (dot != end) std::from_chars(dot + 1, end, minor);
  return major * 100 + minor;
}

}  // namespace

Task<EngineMachine> measure_engine_machine(MachineProbes probes, EnginePlace place) {
  EngineMachine machine{.device = place.device,
                        .gpus = std::move(place.gpus.visible),
                        .has_mixed_gpus = place.gpus.are_mixed};
  std::error_code error;
  const std::filesystem::space_info shm = std::filesystem::space(place.shm_directory, error);
  // A tmpfs without a limit reports no size.
  if (!error && shm.capacity != 0) machine.free_shm_bytes = shm.available;
  if (place.device == local::Device::kCpu) co_return machine;

  machine.pages_gpu_memory = probes.folders->status("/dev/dxg").has_value();
  if (const Result<std::uint64_t> available = local::available_memory(*probes.files)) {
    machine.ram_bytes =
        static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGE_SIZE));
    machine.available_ram_bytes = *available;
  }
  machine.nvcc = locate_nvcc(Env(place.variables), *probes.folders);
  Command command{.arguments = {machine.nvcc.path, "--version"},
                  .environment = std::move(place.variables),
                  .limit = kNvccLimit};
  const Result<Exited> answer = co_await probes.processes->run(std::move(command));
  if (answer && answer->code == 0) machine.nvcc.version = nvcc_version(answer->output);
  co_return machine;
}

// A pipe would block the node.
Result<std::string> read_config_file(const Folders& folders, const std::string& path) {
  const std::optional<FileStatus> status = folders.status(path);
  if (!status || status->kind != FileStatus::Kind::kFile ||
      status->size_bytes > kConfigFileBytesMax)
    return fail(Error::Kind::kNotFound, path + " is no config file");
  return folders.read_at(path, 0, kConfigFileBytesMax);
}

// Mistral's models store their weights twice.
std::uint64_t checkpoint_bytes(const std::string& directory) {
  std::uint64_t consolidated = 0;
  std::uint64_t others = 0;
  std::error_code error;
  std::filesystem::directory_iterator file(directory, error);
  for (; !error && file != std::filesystem::directory_iterator(); file.increment(error)) {
    const std::string name = file->path().filename();
    std::error_code unreadable;
    const std::uint64_t size = name.ends_with(".safetensors") ? file->file_size(unreadable) : 0;
    if (!unreadable) (name.starts_with("consolidated") ? consolidated : others) += size;
  }
  return std::max(consolidated, others);
}

// Files may hold 32 bits or parts that vLLM skips, and a config need not name its quantization.
// The smaller of the two sizes is therefore the one that is certain.
EngineModel describe_engine_model(const adapter::BaseModel& base,
                                  std::optional<std::uint64_t> file_bytes) {
  EngineModel model{.has_latent_attention = base.sizes.contains("kv_lora_rank"),
                    .has_encoder = base.is_part || base.sizes.contains("encoders")};
  if (const auto bits = base.sizes.find("kv_cache_bits"); bits != base.sizes.end())
    model.cache_bits = bits->second;
  const std::optional<engines::SlotModel> sizes = adapter::slot_model_of(base);
  if (!sizes) return model;
  const engines::SlotRules rules(engines::EngineKind::kVllm);
  model.weight_bytes = engines::slot_cost(*sizes, {}, rules).weight_bytes;
  if (file_bytes.value_or(0) != 0) model.weight_bytes = std::min(model.weight_bytes, *file_bytes);
  model.is_size_certain = file_bytes.has_value();
  return model;
}

}  // namespace dynamod::cli
