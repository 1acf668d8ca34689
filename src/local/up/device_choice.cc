// What the pinned GPU runtime needs from a machine, as sentences with the remedy.
#include "local/up/device_choice.h"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/size.h"

namespace dynamod::cli {

namespace {

using local::Device;
using local::kCudaNeeds;

// 0 if `text` starts with no number.
int version_number(std::string_view text) {
  int number = 0;
  (void)std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// "NVIDIA L4 (24.2 GB) and 3 more"
std::string gpus_text(const std::vector<Gpu>& gpus) {
  std::string text = gpus.front().name;
  if (gpus.front().memory_bytes > 0) text += " (" + size_text(gpus.front().memory_bytes) + ")";
  return gpus.size() == 1 ? text : fmt::format("{} and {} more", text, gpus.size() - 1);
}

// All that keeps the runtime from the visible GPUs, of which there is at least one; "" if nothing.
std::string gpu_obstacles(const GpuMachine& machine) {
  const Gpus& gpus = machine.gpus;
  const auto is_too_old = [](const Gpu& gpu) {
    return gpu.capability != 0 && gpu.capability < kCudaNeeds.capability;
  };
  // CUDA puts the fastest GPU first, so an old one for the display does no harm.
  if (std::ranges::all_of(gpus.visible, is_too_old)) {
    const Gpu& gpu = gpus.visible.front();
    return fmt::format("{} has compute capability {}.{}, and CUDA {} needs {}.{} or newer",
                       gpu.name, gpu.capability / 10, gpu.capability % 10, kCudaNeeds.cuda,
                       kCudaNeeds.capability / 10, kCudaNeeds.capability % 10);
  }
  std::vector<std::string> obstacles;
  if (!gpus.driver_failure.empty())
    obstacles.push_back(gpus.driver_failure + ": repair the driver, which may need a reboot");
  const int driver = version_number(gpus.driver_version);
  if (driver != 0 && driver < kCudaNeeds.driver && !machine.has_forward_compatibility) {
    obstacles.push_back(
        fmt::format("the NVIDIA driver is {}, and CUDA {} needs {} or newer: update the driver",
                    gpus.driver_version, kCudaNeeds.cuda, kCudaNeeds.driver));
  }
  if (!machine.has_c_compiler) {
    obstacles.emplace_back(
        "Triton needs a C compiler for the LoRA kernels: install gcc or clang, or name one in CC");
  }
  return fmt::format("{}", fmt::join(obstacles, "; "));
}

DeviceChoice choose_without_gpus(const Gpus& gpus, std::optional<Device> fixed) {
  const std::string reason = gpus.why_none.empty() ? "no NVIDIA GPU was found" : gpus.why_none;
  if (fixed != Device::kCuda) return {Device::kCpu, "vLLM runs on the CPU: " + reason + "."};
  return {Device::kCuda,
          fmt::format("warning: the runtime is for NVIDIA GPUs, but {}. `dynamod runtime install "
                      "vllm --device cpu` installs the one for CPUs.",
                      reason)};
}

}  // namespace

Result<DeviceChoice> choose_device(const GpuMachine& machine, std::optional<Device> fixed,
                                   UnusableGpus unusable) {
  if (machine.gpus.visible.empty()) return choose_without_gpus(machine.gpus, fixed);
  const std::string names = gpus_text(machine.gpus.visible);
  const std::string obstacles = gpu_obstacles(machine);
  if (obstacles.empty() && fixed == Device::kCpu) {
    return DeviceChoice{
        Device::kCpu,
        fmt::format("warning: the runtime is for CPUs, so vLLM does not use the GPU, {}. `dynamod "
                    "runtime install vllm --device cuda` installs the one for GPUs.",
                    names)};
  }
  if (obstacles.empty()) {
    const bool has_choice = machine.gpus.visible.size() > 1;
    return DeviceChoice{Device::kCuda,
                        (has_choice ? "vLLM can run on " : "vLLM runs on ") + names + "."};
  }
  if (fixed == Device::kCuda)
    return DeviceChoice{Device::kCuda, "warning: vLLM may not start: " + obstacles + "."};
  if (fixed == Device::kCpu || unusable == UnusableGpus::kUseCpus)
    return DeviceChoice{Device::kCpu, "vLLM runs on the CPU, not the GPU: " + obstacles + "."};
  return fail(
      Error::Kind::kUnavailable,
      fmt::format("vLLM cannot use the GPU: {}\nto run on the CPU instead: `dynamod runtime "
                  "install vllm --device cpu`",
                  obstacles));
}

std::string glibc_warning(const std::string& version) {
  if (!version.starts_with("2.") || version_number(version.substr(2)) >= local::kGlibcMinorMin)
    return "";
  return fmt::format(
      "warning: this machine has glibc {}, and vLLM's packages are built for 2.{} or newer. Some "
      "will be compiled from source, which may fail; a newer distribution or container avoids "
      "that.",
      version, local::kGlibcMinorMin);
}

}  // namespace dynamod::cli
