// Every key of PEFT's LoraConfig (0.22), and what vLLM and SGLang do with it. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/verify/adapter_config.h"
#include "base/document/json.h"

namespace dynamod::adapter {

enum class Treatment : std::uint8_t {
  kHonoured,    // the engine reads the key, or the saved tensors express it completely
  kIrrelevant,  // it only concerns training, or is metadata
  kIgnored,     // the engine serves something other than what was trained, without an error
  kRefused,     // the engine fails on the key, or on the tensors that it adds
};

struct LoraOption {
  std::string_view key;
  Treatment vllm = Treatment::kIrrelevant;  // It applies up to vLLM 0.31.
  Treatment sglang = Treatment::kIrrelevant;
  std::string_view consequence = {};  // Says what ignoring the option causes, and what to do.
  std::string_view tensor_mark = {};  // is in the names of the tensors that it adds
};

[[nodiscard]] std::span<const LoraOption> lora_options();
// Null for a key that this version of PEFT does not have.
[[nodiscard]] const LoraOption* find_lora_option(std::string_view key);

// What vLLM 0.32 does with an option that `config` uses.
[[nodiscard]] Treatment treatment_since_vllm_032(const LoraOption& option,
                                                 const AdapterConfig& config);

// The keys of `object` whose values make the adapter something other than a plain LoRA with the
// scale of `config`. Includes unknown keys that are named like PEFT's variants.
[[nodiscard]] std::vector<std::string> options_in_use(const json::object& object,
                                                      const AdapterConfig& config);

}  // namespace dynamod::adapter
