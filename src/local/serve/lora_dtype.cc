#include "local/serve/lora_dtype.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "adapter/convert/conversion_plan.h"

namespace dynamod::serve {

namespace {

constexpr int kBfloat16Capability = 80;

// vLLM accepts abbreviated flags, and underscores for hyphens.
bool may_change_config(std::string word) {
  std::ranges::replace(word, '_', '-');
  return word.starts_with("--hf-o") || word.starts_with("--hf-c") || word.starts_with("--config");
}

// With `--dtype auto`, vLLM takes the config's type if the card and the architecture support it.
std::optional<adapter::NarrowType> config_dtype(const adapter::BaseModel& base,
                                                std::span<const int> capabilities) {
  const std::string& family = base.outer_type;
  const auto bits = base.sizes.find("mantissa_bits");
  // For Mistral's models, vLLM may read params.json in place of config.json.
  if (bits == base.sizes.end() || family.empty() || family.contains("tral")) return std::nullopt;
  if (bits->second == 7 && std::ranges::min(capabilities) >= kBfloat16Capability)
    return adapter::NarrowType::kBfloat16;
  if (bits->second == 10 && !family.contains("gemma") && !family.contains("glm"))
    return adapter::NarrowType::kFloat16;
  return std::nullopt;
}

}  // namespace

std::optional<adapter::NarrowType> lora_dtype(const EngineFlags& flags,
                                              const std::optional<adapter::BaseModel>& base,
                                              std::span<const int> capabilities) {
  // A config file may be edited before the engine's next start.
  if (capabilities.empty() || flags.config_file != ConfigFile::kNone) return std::nullopt;
  for (const engines::Option option : {engines::Option::kLoraDtype, engines::Option::kDtype}) {
    const engines::OptionValue* value = flags.options.find(option);
    if (value == nullptr || value->word.is("auto")) continue;
    return adapter::find_narrow_type(value->word.is("half") ? "float16" : value->word.text);
  }
  if (!base || flags.chooses_the_download || std::ranges::any_of(flags.words, may_change_config))
    return std::nullopt;
  return config_dtype(*base, capabilities);
}

}  // namespace dynamod::serve
