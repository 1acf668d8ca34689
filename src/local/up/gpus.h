// The GPUs that this user may use: those that NVIDIA's driver lists, narrowed by
// CUDA_VISIBLE_DEVICES. Every command that starts or installs an engine asks here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/system/env.h"
#include "base/system/folders.h"
#include "base/system/processes.h"

namespace dynamod::cli {

// A whole GPU, or one MIG instance.
struct Gpu {
  std::string id = {};  // an entry for CUDA_VISIBLE_DEVICES: an index or a UUID
  std::string name = "NVIDIA GPU";
  std::uint64_t memory_bytes = 0;  // total; 0 if unknown, as with memory that the CPU shares
  int capability = 0;              // 86 for compute capability 8.6; 0 if unknown
  std::optional<std::uint64_t> free_bytes = {};  // The driver reports none for a MIG instance.

  friend bool operator==(const Gpu&, const Gpu&) = default;
};

struct Gpus {
  std::vector<Gpu> visible = {};
  std::size_t installed = 0;        // whole NVIDIA GPUs, hidden ones included
  std::string driver_version = {};  // "580.95.05"; "" if unknown
  std::string driver_failure = {};  // what went wrong, if nvidia-smi exists and lists no GPU
  // If none is visible: a clause that says why, such as "CUDA_VISIBLE_DEVICES=-1 hides every GPU".
  // Empty on a machine that shows no sign of a GPU.
  std::string why_none = {};
  bool are_mixed = false;  // The installed GPUs are of several models.
};

// Runs nvidia-smi, from PATH or from WSL 2's directory, with a time limit. Without its answer, the
// devices /dev/nvidiaN count as GPUs of unknown kind.
[[nodiscard]] Task<Gpus> find_gpus(Processes* processes, const Folders* folders, Env env);

// CUDA_VISIBLE_DEVICES for a node that offers `count` GPUs. Those beyond the visible ones get
// indexes that no GPU has, so that a virtual GPU is never a hidden one.
[[nodiscard]] std::string offered_devices(const Gpus& gpus, std::size_t count);

// A GPU as the driver lists it; `gpu.id` is its index.
struct ListedGpu {
  Gpu gpu = {};
  std::string uuid = {};  // "" if unknown
  std::string driver_version = {};
  bool has_mig = false;
  std::vector<Gpu> instances = {};
};

// Reads lines of "index, uuid, driver_version, memory.total, name", which may go on with
// "compute_cap, mig.mode.current, memory.free". It skips all other lines.
[[nodiscard]] std::vector<ListedGpu> parse_gpu_table(std::string_view csv);
// Adds the MIG instances in the output of `nvidia-smi -L` to their GPUs.
void add_mig_instances(std::string_view listing, std::vector<ListedGpu>& gpus);

// Applies `variable`, the value of CUDA_VISIBLE_DEVICES, as CUDA does. An entry is an index, a UUID
// or a unique prefix of one. The first invalid entry ends the list, and a repeated GPU empties it.
[[nodiscard]] std::vector<Gpu> select_gpus(const std::vector<ListedGpu>& gpus,
                                           const std::optional<std::string>& variable);

}  // namespace dynamod::cli
