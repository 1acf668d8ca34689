// Converts an engine's options to settings, and settings to and from the text that an agent gets.
#include "protocol/engines/slot_settings.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "base/result.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/words.h"

namespace dynamod::engines {

namespace {

constexpr std::int64_t kSettingMax = 65'536;  // keeps the product of three within 64 bits

enum class SettingForm : std::uint8_t { kCount, kType, kSwitch };

struct SlotSetting {
  std::string_view name;  // either engine's
  SettingForm form = SettingForm::kCount;
};

constexpr auto kSharedSettings = std::to_array<SlotSetting>({
    {"--tensor-parallel-size"},
    {"--pipeline-parallel-size"},
    {"--data-parallel-size"},
    {"--expert-parallel-size"},
    {"--max-expert-lora-rank"},
    {"--dtype", SettingForm::kType},
    {"--lora-dtype", SettingForm::kType},
    {"--enable-expert-parallel", SettingForm::kSwitch},
    {"--fully-sharded-loras", SettingForm::kSwitch},
    {"--enable-lora-embedding-modules", SettingForm::kSwitch},
    {"--enable-mixed-moe-lora-format", SettingForm::kSwitch},
    {"--enable-moe-shared-loras", SettingForm::kSwitch},
    {"--experts-shared-outer-loras", SettingForm::kSwitch},
});

// A name without white space, and without what the kubelet would expand in a variable.
bool is_plain_word(const Word& word) {
  const auto is_plain = [](char c) { return c > ' ' && c != '$'; };
  return word.is_known && !word.text.empty() && !word.text.starts_with('-') &&
         std::ranges::all_of(word.text, is_plain);
}

std::string_view plain_value(const Options& options, Option option) {
  const OptionValue* value = options.find(option);
  if (value == nullptr || !value->is_final || !is_plain_word(value->word)) return {};
  return value->word.text;
}

std::uint32_t setting_count(const Options& options, Option option, std::uint32_t fallback) {
  const std::int64_t count = options.number(option).value_or(0);
  return count == 0 ? fallback : static_cast<std::uint32_t>(std::min(count, kSettingMax));
}

std::vector<std::string> listed_targets(const Options& options) {
  const OptionValue* value = options.find(Option::kLoraTargetModules);
  if (value == nullptr || !value->is_final || value->words.size() > kSlotTargetsMax) return {};
  std::vector<std::string> targets;
  for (const Word& word : value->words) {
    if (!is_plain_word(word) || word.is("all")) return {};
    targets.push_back(word.text);
  }
  return targets;
}

std::uint32_t bytes_per_weight_of(const Options& options) {
  std::string_view type = plain_value(options, Option::kLoraDtype);
  if (type.empty() || type == "auto") type = plain_value(options, Option::kDtype);
  return type == "float" || type == "float32" ? 4 : 2;
}

bool may_set_template(const Options& options) {
  return options.has(Option::kChatTemplate) || !options.is_complete();
}

}  // namespace

SlotSettings read_slot_settings(const Options& options, EngineKind engine) {
  SlotSettings settings{.engine = engine,
                        .rank = setting_count(options, Option::kMaxLoraRank, 0),
                        .expert_rank = setting_count(options, Option::kMaxExpertRank, 0),
                        .batch_slots = setting_count(options, Option::kBatchSlots, 0),
                        .targets = listed_targets(options),
                        .tensor_ranks = setting_count(options, Option::kTensorParallelSize, 1),
                        .pipeline_ranks = setting_count(options, Option::kPipelineParallelSize, 1),
                        .data_ranks = setting_count(options, Option::kDataParallelSize, 1),
                        .expert_ranks = setting_count(options, Option::kExpertParallelSize, 1),
                        .bytes_per_weight = bytes_per_weight_of(options),
                        .is_fully_sharded = options.is_on(Option::kFullyShardedLoras),
                        .has_vocabulary_flag = options.is_on(Option::kLoraEmbeddings),
                        .shares_expert_factors = options.is_on(Option::kSharedExpertLoras),
                        .splits_fused_experts = options.is_on(Option::kMixedExpertFormat),
                        .has_template_flag = may_set_template(options)};
  if (options.is_on(Option::kExpertParallel)) {
    settings.expert_ranks = static_cast<std::uint32_t>(
        std::min(std::int64_t{settings.tensor_ranks} * settings.data_ranks, kSettingMax));
  }
  const std::string_view text = plain_value(options, Option::kGpuShare);
  double share = 0;
  std::from_chars(text.begin(), text.end(), share);
  if (share > 0 && share <= 1) settings.gpu_share = share;
  return settings;
}

std::string slot_settings_text(const Options& options, EngineKind engine) {
  std::vector<std::string> flags;
  for (const auto& [name, form] : kSharedSettings) {
    const auto option = option_named(name, engine);
    if (!option) continue;
    const std::string_view word = plain_value(options, *option);
    const auto count = options.number(*option);
    if (form == SettingForm::kSwitch && options.is_on(*option)) flags.emplace_back(name);
    if (form == SettingForm::kCount && count) flags.push_back(fmt::format("{}={}", name, *count));
    if (form == SettingForm::kType && !word.empty() && bytes_per_weight_of(options) != 2)
      flags.push_back(fmt::format("{}={}", name, word));
  }
  // The value may be a whole template, and the agent only needs to know that there may be one.
  if (may_set_template(options)) flags.emplace_back("--chat-template=custom");
  if (const std::vector<std::string> targets = listed_targets(options); !targets.empty())
    flags.push_back(fmt::format("--lora-target-modules {}", fmt::join(targets, " ")));
  return fmt::format("{}", fmt::join(flags, " "));
}

Result<SlotSettings> parse_slot_settings(std::string_view text, EngineKind engine) {
  std::vector<Word> words;
  std::istringstream stream{std::string(text)};
  for (std::string word; stream >> word;) words.push_back({.text = word});
  if (const EngineTraits* named = words.empty() ? nullptr : find_engine(words.front().text))
    engine = named->kind;
  if (!traits_of(engine).is_standalone) engine = EngineKind::kVllm;
  const Options options = read_options(words, 0, FirstWord::kOption, engine);
  for (const auto& [name, form] : kSharedSettings) {
    const auto option = option_named(name, engine);
    if (form == SettingForm::kCount && option && options.has(*option) && !options.number(*option))
      return fail(Error::Kind::kInvalid, fmt::format("{} needs a number", name));
  }
  return read_slot_settings(options, engine);
}

}  // namespace dynamod::engines
