// A fault of vLLM on CPUs: its LoRA kernels give the base model's tokens the weights of the adapter
// in the last batch slot. This file says which versions have it, and decides when to warn of it.
// tests/engine_rules/cpu_lora checks the rule. local/runtimes corrects the vLLM that we install.
//
// The fault shows whenever the base model shares a batch with any adapter, and also without one if
// that adapter changes lm_head. The adapters' own answers are right, and GPUs are not affected.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {

// vLLM does not report its device, so the labels of its cache's metric are the usual evidence.
struct CpuLoraFault {
  Versions versions = {};
  Evidence evidence = Evidence::kExecuted;
  std::uint32_t block_size = 0;             // the default on CPUs, which is rare on GPUs
  std::string_view chosen_size_label = {};  // "True" if the user has set the block size
  std::string_view corrected_label = {};    // "True" if the engine runs with our correction
};

inline constexpr CpuLoraFault kCpuLoraFault{.versions = {.before = EngineVersion{0, 33}},
                                            .block_size = 128,
                                            .chosen_size_label = "user_specified_block_size",
                                            .corrected_label = "dynamod_cpu_lora"};

struct RunningVllm {
  // vLLM reports it. It is "" for a Dynamo worker, which reports none.
  std::string_view version = {};
  bool has_cpu_block_size = false;
  bool is_corrected = false;
  bool may_have_gpu = true;  // false if its machine is known to have none
};

// A sentence with the remedy, or "" unless the engine has the fault. It counts as running on CPUs
// if its version says so, or if it has their block size on a machine without a GPU.
[[nodiscard]] std::string cpu_lora_warning(const RunningVllm& engine);

// Returns the same warning for a container without accelerators. The image's name must say that it
// is vLLM for CPUs, and its tag must be a version with the fault.
[[nodiscard]] std::string cpu_image_warning(std::string_view image);

}  // namespace dynamod::engines
