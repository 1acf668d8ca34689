// The first rule that covers a module decides. Modules are counted by rule, and named by their
// leaf.
#include "adapter/verify/module_support.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/architectures.h"
#include "adapter/verify/findings.h"
#include "adapter/verify/module_match.h"
#include "adapter/verify/tensor_names.h"
#include "protocol/engines/adapter_modules.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::adapter {

namespace {

using engines::Handling;
using engines::ModuleRule;

constexpr std::size_t kNamesInMessageMax = 10;

// What an engine with a fixed list of targets does with the modules outside it.
constexpr ModuleRule kOutsideTargets{
    .handling = Handling::kNoSlot,
    .advice = "it has slots only for a fixed list of modules; leave these out of target_modules"};
constexpr ModuleRule kUnlistedVocabulary{
    .handling = Handling::kSkipped, .advice = "add it to target_modules in adapter_config.json"};

}  // namespace

engines::ModelTypes types_of(const Architecture* model) {
  if (model == nullptr) return {};
  return {.outer = model->base.outer_type, .decoder = model->base.type};
}

ModuleSupport::ModuleSupport(const SortedTensors& tensors, const Architecture* model,
                             const AdapterConfig& config, Findings& findings)
    : tensors_(tensors), model_(model), config_(config), findings_(findings) {
  const auto& engine = findings.engine();
  rules_ = engines::module_rules(engine.kind(), engine.version_or_assumed(), types_of(model));
  targets_ = engines::fixed_targets(engine.kind(), engine.version_or_assumed());
  for (const std::string& entry : config.target_modules)
    listed_targets_.insert(engines::target_of_entry(entry));
}

bool ModuleSupport::admit(std::string_view path) {
  const ModuleRule* rule = rule_for(path);
  if (rule == nullptr) return true;
  auto found = std::ranges::find(hits_, rule, &decltype(hits_)::value_type::first);
  if (found == hits_.end()) found = hits_.emplace(hits_.end(), rule, Hits());
  Hits& hits = found->second;
  ++hits.count;
  if (hits.names.size() < kNamesInMessageMax) hits.names.insert(excerpt(module_name(path)));
  return handling_of(*rule) == Handling::kPromptOnly || !is_certain(*rule);
}

void ModuleSupport::report_refusals() {
  for (const auto& [rule, hits] : hits_) {
    if (!is_certain(*rule)) continue;
    const Handling handling = handling_of(*rule);
    // An engine may have another class for the model, by a flag, and then refuses by itself.
    if (handling == Handling::kRefused && !rule->types.empty()) {
      findings_.refuse_by_default(describe(*rule, hits));
    } else if (handling == Handling::kRefused || handling == Handling::kEndsServer) {
      findings_.refuse_unsupported(describe(*rule, hits));
    }
  }
}

void ModuleSupport::report_skips(std::size_t applied) {
  for (const auto& [rule, hits] : hits_) {
    const Handling handling = handling_of(*rule);
    if (!is_certain(*rule)) {
      findings_.note("this version was not checked, and it may be that " + describe(*rule, hits));
    } else if (handling == Handling::kSkipped && applied == 0) {
      findings_.refuse_unsupported(describe(*rule, hits));
    } else if (handling == Handling::kSkipped || handling == Handling::kPromptOnly) {
      // Weights of an encoder do not change the answers to text.
      rule->part == engines::ModelPart::kEncoders
          ? findings_.note(describe(*rule, hits))
          : findings_.warn(lora::kIgnoredWeights, describe(*rule, hits));
    }
  }
}

const ModuleRule* ModuleSupport::rule_for(std::string_view path) const {
  const bool is_encoder = model_ != nullptr && model_->is_multimodal && is_tower(path);
  const auto part = is_encoder ? engines::ModelPart::kEncoders : engines::ModelPart::kLanguageModel;
  for (const ModuleRule* rule : rules_) {
    if (rule->part != part || !rule->covers(path)) continue;
    if (rule->unless_with.empty() || !has_all(parent_of(path), rule->unless_with)) return rule;
  }
  if (targets_.empty()) return nullptr;
  const std::string_view target = engines::target_of_module(path);
  if (leaf_of(path) == "lm_head" || leaf_of(path) == "embed_tokens") {
    const bool is_unlisted = config_.lists_targets && !listed_targets_.contains(target);
    return is_unlisted ? &kUnlistedVocabulary : nullptr;
  }
  const bool is_outside = std::ranges::find(targets_, target) == targets_.end();
  return is_outside && split_at(path, "layers.") ? &kOutsideTargets : nullptr;
}

bool ModuleSupport::has_all(std::string_view parent, std::string_view names) const {
  return std::ranges::all_of(engines::names_in(names), [&](std::string_view name) {
    return tensors_.modules.contains(fmt::format("{}.{}", parent, name));
  });
}

Handling ModuleSupport::handling_of(const ModuleRule& rule) const {
  if (rule.handling != Handling::kNoSlot) return rule.handling;
  const bool skips = findings_.engine_has(engines::Behavior::kSkipsUnknownWeights);
  return skips ? Handling::kSkipped : Handling::kEndsServer;
}

bool ModuleSupport::is_certain(const ModuleRule& rule) const {
  return rule.is_certain(findings_.engine().version_or_assumed());
}

std::string ModuleSupport::describe(const ModuleRule& rule, const Hits& hits) const {
  const std::string_view engine = findings_.engine_name();
  std::string names = fmt::format("{}", fmt::join(hits.names, ", "));
  if (rule.part == engines::ModelPart::kEncoders) names += " in the encoder or projector";
  if (!rule.types.empty()) names += fmt::format(" of a {} model", excerpt(model_->base.outer_type));
  std::string advice(rule.advice);
  if (rule.versions.before && rule.evidence != engines::Evidence::kUnchecked)
    advice += fmt::format(" ({} {} and later differ)", engine, rule.versions.before->text());
  switch (handling_of(rule)) {
    case Handling::kRefused:
      return fmt::format("{} takes no LoRA for {}: {}", engine, names, advice);
    case Handling::kEndsServer:
      return fmt::format("{} cannot serve {}, and the first request would end the server: {}",
                         engine, names, advice);
    case Handling::kPromptOnly:
      return fmt::format(
          "{} generates tokens without its weights for {}, so it does not answer "
          "as it was trained: {}",
          engine, names, advice);
    default:
      return fmt::format("{} skips {} ({} of its {} modules): {}", engine, names, hits.count,
                         tensors_.modules.size(), advice);
  }
}

}  // namespace dynamod::adapter
