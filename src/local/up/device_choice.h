// Whether vLLM runs on this machine's GPUs or on its CPUs, and what the user must know about that
// before a large download. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "local/runtimes/catalog.h"
#include "local/up/gpus.h"

namespace dynamod::cli {

struct GpuMachine {
  Gpus gpus = {};
  bool has_c_compiler = true;
  // NVIDIA's cuda-compat libraries let data center GPUs run a newer CUDA than their driver's.
  bool has_forward_compatibility = false;
};

// What to do with visible GPUs on which the runtime cannot run.
enum class UnusableGpus : std::uint8_t { kRefuse, kUseCpus };

struct DeviceChoice {
  local::Device device = local::Device::kCpu;
  std::string line = {};  // It tells the user the device and the reason, or warns.
};

// `fixed` is the device of an installed runtime, or the one that the user named. It is always
// taken, with a warning if it does not suit the machine. Error kUnavailable names what the GPUs
// lack, and how to run on CPUs instead.
[[nodiscard]] Result<DeviceChoice> choose_device(const GpuMachine& machine,
                                                 std::optional<local::Device> fixed,
                                                 UnusableGpus unusable);

// A warning if glibc of this version, such as "2.28", is too old for vLLM's packages; else "".
[[nodiscard]] std::string glibc_warning(const std::string& version);

}  // namespace dynamod::cli
