// The engine environments that dynamod can install: Python virtual environments with pinned
// packages, which stand in for container images on one machine.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace dynamod::local {

inline constexpr std::string_view kVllmRuntime = "vllm";
inline constexpr std::string_view kDynamoRuntime = "dynamo";
// Dynamo's worker and the build for CPUs lag behind vLLM, so `serve` on GPUs has its own runtime.
inline constexpr std::string_view kServeRuntime = "vllm-serve";
inline constexpr std::array kRuntimeNames{kVllmRuntime, kServeRuntime, kDynamoRuntime};

// The pins of kVllmRuntime and of kServeRuntime have these releases of vLLM.
inline constexpr std::string_view kVllmVersion = "0.31.0";
inline constexpr std::string_view kServeVllmVersion = "0.36.0";

// The pins are resolved for this version. Some of vLLM's dependencies have no wheel for 3.15.
inline constexpr const char* kPythonVersion = "3.14";

enum class Device : std::uint8_t { kCpu, kCuda };

[[nodiscard]] std::string_view to_string(Device device);

// What the pinned GPU runtimes need from a machine. It follows from the pins' version of CUDA.
struct CudaNeeds {
  int cuda = 0;        // major version
  int driver = 0;      // the oldest major version
  int capability = 0;  // the oldest compute capability; 75 is 7.5
};

inline constexpr CudaNeeds kCudaNeeds{.cuda = 13, .driver = 580, .capability = 75};
// Below glibc 2.31, the pinned llguidance has no wheel.
inline constexpr int kGlibcMinorMin = 31;

struct RuntimeSpec {
  std::string_view name = {};
  Device device = Device::kCpu;
  std::string_view description = {};
  std::string_view notice = {};         // what a user must know before the download; "" for nothing
  std::string_view requirements = {};   // complete and pinned with hashes, in pip's format
  std::string_view check_script = {};   // Python, run before the packages; "" for none
  std::string_view setup_script = {};   // Python, run after the packages; "" for none
  std::string_view first_imports = {};  // Python that imports most of what an engine does, or ""
  std::uint64_t size_bytes = 0;         // The runtime takes this much disk space.
  bool needs_cpu_correction = false;    // see cpu_correction.h
};

// `name` is one of kRuntimeNames. A runtime without an engine is the same for every device. For
// CPUs, kVllmRuntime is returned in place of kServeRuntime.
[[nodiscard]] RuntimeSpec runtime_spec(std::string_view name, Device device);

}  // namespace dynamod::local
