// The engine environments that dynamod can install: Python virtual environments with pinned
// packages, which stand in for container images on one machine.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace dynamod::local {

inline constexpr std::string_view kVllmRuntime = "vllm";
inline constexpr std::string_view kDynamoRuntime = "dynamo";
inline constexpr std::array kRuntimeNames{kVllmRuntime, kDynamoRuntime};

enum class Device : std::uint8_t { kCpu, kCuda };

[[nodiscard]] std::string_view to_string(Device device);

struct RuntimeSpec {
  std::string_view name = {};
  Device device = Device::kCpu;
  std::string_view description = {};
  std::string_view requirements = {};  // complete and pinned, in pip's format
  std::string_view setup_script = {};  // Python, run after the packages; "" for none
  std::uint64_t size_bytes = 0;        // on disk
};

// `name` is one of kRuntimeNames. A runtime without an engine is the same for every device.
[[nodiscard]] RuntimeSpec runtime_spec(std::string_view name, Device device);

}  // namespace dynamod::local
