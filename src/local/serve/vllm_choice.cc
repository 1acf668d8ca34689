// The differences between the two releases come from the rules in protocol/engines.
#include "local/serve/vllm_choice.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/architectures.h"
#include "local/runtimes/catalog.h"
#include "local/serve/engine_flags.h"
#include "protocol/engines/adapter_modules.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::serve {

namespace {

constexpr auto kClassesOfOlderVllm = std::to_array<std::string_view>({
    "DbrxForCausalLM",
    "FalconMambaForCausalLM",
    "JambaForCausalLM",
    "JambaForSequenceClassification",
    "JinaEmbeddingsV5Model",
    "KeyeForConditionalGeneration",
    "KeyeVL1_5ForConditionalGeneration",
    "LLaMAForCausalLM",
    "MambaForCausalLM",
    "OpenPanguVLForConditionalGeneration",
    "Qwen2_5OmniForConditionalGeneration",
    "Qwen2_5OmniModel",
    "Qwen3OmniMoeForConditionalGeneration",
    "TeleChat2ForCausalLM",
    "TeleChat3ForCausalLM",
    "TeleFLMForCausalLM",
});

// Returns what the newest release lacks for this model, as a predicate of a sentence, or "".
std::string loss_for_model(const adapter::BaseModel& base) {
  if (std::ranges::count(kClassesOfOlderVllm, base.class_name) != 0)
    return "has no class " + base.class_name;
  const auto rules_of = [&base](std::string_view version) {
    return engines::module_rules(engines::EngineKind::kVllm,
                                 engines::parse_engine_version(version).value(),
                                 {base.outer_type, base.type});
  };
  const auto older = rules_of(local::kVllmVersion);
  for (const engines::ModuleRule* rule : rules_of(local::kServeVllmVersion)) {
    if (std::ranges::count(older, rule) == 0)
      return fmt::format("applies no LoRA to this model's {}", rule->names);
  }
  return "";
}

std::string loss_for_flags(const EngineFlags& flags, bool has_experts) {
  const auto conflicts_in = [&](std::string_view version) {
    const engines::CommandLine line{.options = flags.options,
                                    .version = engines::parse_engine_version(version),
                                    .is_version_pinned = true};
    return std::ranges::count_if(engines::lora_conflicts(line), [&](const engines::Conflict& one) {
      return one.is_certain || (one.depends_on_model && has_experts);
    });
  };
  const bool has_more = conflicts_in(local::kServeVllmVersion) > conflicts_in(local::kVllmVersion);
  return has_more ? "does not start with LoRA and these flags" : "";
}

}  // namespace

VllmChoice choose_vllm(local::Device device, const std::optional<adapter::BaseModel>& base,
                       const EngineFlags& flags) {
  if (device == local::Device::kCpu) return {};
  std::string loss = base ? loss_for_model(*base) : "";
  if (loss.empty())
    loss = loss_for_flags(flags, base && adapter::architecture_of(*base).experts != 0);
  if (loss.empty()) return {.runtime = local::kServeRuntime, .version = local::kServeVllmVersion};
  return {.line = fmt::format("Using vLLM {}, because {} {}.", local::kVllmVersion,
                              local::kServeVllmVersion, loss)};
}

std::span<const std::string_view> classes_of_older_vllm() {
  return kClassesOfOlderVllm;
}

// A flag of ours would override the same setting in a config file that we cannot see. vLLM ignores
// it beside a list of target modules.
bool may_add_vocabulary_flag(std::string_view version, const EngineFlags& flags) {
  return engines::has_behavior(engines::EngineKind::kVllm, engines::parse_engine_version(version),
                               engines::Behavior::kSkipsEmbeddings) &&
         !flags.options.has(engines::Option::kLoraEmbeddings) && flags.slots.targets.empty() &&
         flags.config_file != ConfigFile::kUnread;
}

bool may_use_vocabulary(const std::optional<adapter::BaseModel>& base) {
  return !base || adapter::architecture_of(*base).vocabulary != adapter::VocabularySupport::kNone;
}

std::string vocabulary_flag_line(std::string_view cause) {
  return fmt::format(
      "vLLM gets {}: {} embed_tokens or lm_head. It then refuses prompt_logprobs; to keep those "
      "instead, write --no-{} after --.",
      kVocabularyFlag, cause, kVocabularyFlag.substr(2));
}

}  // namespace dynamod::serve
