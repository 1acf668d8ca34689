// Chooses the release of vLLM that `dynamod serve` starts, and whether it has slots for the
// vocabulary. Both keep an adapter that the older release applies from being lost. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "adapter/verify/adapter_config.h"
#include "local/runtimes/catalog.h"
#include "local/serve/engine_flags.h"

namespace dynamod::serve {

struct VllmChoice {
  std::string_view runtime = local::kVllmRuntime;
  std::string_view version = local::kVllmVersion;  // It is also the tag of the image.
  std::string line = {};                           // Says why a GPU gets the older release, or "".
};

// GPUs get the newest release, unless it serves fewer adapters of this base model than the older
// one, or does not start with LoRA and these flags. CPUs have only the older release.
[[nodiscard]] VllmChoice choose_vllm(local::Device device,
                                     const std::optional<adapter::BaseModel>& base,
                                     const EngineFlags& flags);

// The model classes that only the older release registers. tests/engine_rules/serve compares them.
[[nodiscard]] std::span<const std::string_view> classes_of_older_vllm();

inline constexpr std::string_view kVocabularyFlag = "--enable-lora-embedding-modules";

// Whether this release skips embed_tokens and lm_head without kVocabularyFlag, and the user has
// left that flag to dynamod.
[[nodiscard]] bool may_add_vocabulary_flag(std::string_view version, const EngineFlags& flags);

// Whether an adapter that the older release serves for this base model may have those modules.
[[nodiscard]] bool may_use_vocabulary(const std::optional<adapter::BaseModel>& base);

// Returns the line that explains kVocabularyFlag. The flag is not a default, because vLLM then
// refuses prompt_logprobs. `cause` begins a sentence, as "an adapter has" does.
[[nodiscard]] std::string vocabulary_flag_line(std::string_view cause);

}  // namespace dynamod::serve
