// Looks for drivers instead of devices, because an agent's container is given no GPU.
#include "agent/engine/cpu_lora_check.h"

#include <algorithm>
#include <array>

#include "base/text/host_names.h"
#include "protocol/engines/cpu_lora.h"

namespace dynamod::engine {

namespace {

// NVIDIA's driver has the first two, AMD's the third, and WSL 2 the last for any GPU.
constexpr std::array kGpuDriverPaths{"/sys/module/nvidia", "/proc/driver/nvidia", "/sys/class/kfd",
                                     "/sys/class/misc/dxg"};

}  // namespace

CpuLoraCheck::CpuLoraCheck(const Files& files, const Url& engine)
    : may_have_gpu_(!is_loopback_host(engine.host) ||
                    std::ranges::any_of(kGpuDriverPaths, [&files](const char* path) {
                      return files.exists(path);
                    })) {}

std::string CpuLoraCheck::warning(std::string_view version,
                                  const worker::EngineSignals& signals) const {
  return engines::cpu_lora_warning({.version = version,
                                    .has_cpu_block_size = signals.has_cpu_block_size,
                                    .is_corrected = signals.has_cpu_correction,
                                    .may_have_gpu = may_have_gpu_});
}

}  // namespace dynamod::engine
