// A batch slot depends on the base model alone, and a host slot on the adapter's tensors.
#include "adapter/verify/slot_use.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/architectures.h"
#include "adapter/verify/findings.h"
#include "adapter/verify/judge.h"
#include "adapter/verify/module_match.h"
#include "adapter/verify/safetensors.h"
#include "adapter/verify/slot_model.h"
#include "adapter/verify/tensor_names.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::adapter {

namespace {

using engines::SlotTrait;

constexpr double kHostSlotBytesMax = 1e18;

// Routed experts are one module to an engine: "layers.0.mlp.experts.7.up_proj" is cut after
// "experts".
std::string_view target_path(std::string_view path) {
  constexpr std::string_view kExperts = ".experts";
  const auto at = path.find(".experts.");
  return at == std::string_view::npos ? path : path.substr(0, at + kExperts.size());
}

bool is_selected(std::string_view path, const std::optional<engines::SlotModel>& model,
                 const EngineLimits& engine) {
  const auto selects = [&](std::string_view layer) {
    return slot_rules_of(engine).selects(engine.slots.targets, path, layer);
  };
  const std::string_view name = leaf_of(path);
  if (model) {
    const auto found = std::ranges::find(model->modules, name, &engines::SlotModule::name);
    if (found != model->modules.end()) return selects(found->layer);
  }
  return selects(name) || selects(engines::fused_layer_of(name));
}

double stored_bytes(const Tensor* tensor, const EngineLimits& engine,
                    const engines::SlotRules& rules) {
  if (tensor == nullptr) return 0;
  if (rules.has(SlotTrait::kKeepsFileType)) return static_cast<double>(tensor->size_bytes);
  double bytes = engine.slots.bytes_per_weight;
  for (const std::uint64_t size : tensor->shape) bytes *= static_cast<double>(size);
  return bytes;
}

// Whether zeros of this module's size stand in for its missing neighbour.
bool pads_neighbour(const std::string& path, const SortedTensors& tensors) {
  const std::string_view name = leaf_of(path);
  if (name != "v_proj" && name != "gate_proj") return false;
  return !tensors.modules.contains(
      fmt::format("{}.{}", parent_of(path), name == "v_proj" ? "k_proj" : "up_proj"));
}

std::uint64_t host_slot_bytes(const SortedTensors& tensors, const EngineLimits& engine) {
  const engines::SlotRules rules = slot_rules_of(engine);
  double bytes = 0;
  for (const auto& [path, pair] : tensors.modules) {
    const std::string_view name = leaf_of(path);
    double a = stored_bytes(pair.a, engine, rules);
    if (rules.has(SlotTrait::kSplitsFusedModules)) {
      if (name == "qkv_proj") a *= 3;
      if (name == "gate_up_proj" || path.ends_with(".experts.base_layer")) a *= 2;
    }
    double both = a + stored_bytes(pair.b, engine, rules);
    if (rules.has(SlotTrait::kPadsStacks) && pads_neighbour(path, tensors)) both *= 2;
    const bool is_expert = leaf_of(target_path(path)) == engines::kExpertsTarget;
    if (is_expert && rules.has(SlotTrait::kKeepsLocalExperts)) both /= engine.slots.expert_ranks;
    bytes += both;
  }
  bytes *= static_cast<double>(engine.slots.processes());
  return static_cast<std::uint64_t>(std::min(bytes, kHostSlotBytesMax));
}

void report_left_out(const std::set<std::string>& names, bool has_others,
                     const AdapterConfig& config, Findings& findings) {
  const EngineLimits& engine = findings.engine();
  const engines::SlotRules rules = slot_rules_of(engine);
  std::set<std::string_view> needed;
  for (const std::string& name : names) {
    if (name == engines::kExpertsTarget && rules.has(SlotTrait::kExpertsFollowMlp)) {
      needed.insert({"gate_up_proj", "down_proj"});
    } else {
      needed.insert(rules.has(SlotTrait::kTargetsNameParts) ? name : engines::fused_layer_of(name));
    }
  }
  const bool fails = rules.has(SlotTrait::kRefusesOtherTargets) && config.lists_targets;
  const std::string problem = fmt::format(
      "the engine's --lora-target-modules leave out {}, so it {}",
      excerpt(fmt::format("{}", fmt::join(names, ", "))),
      fails        ? "refuses the adapter"
      : has_others ? "skips those weights, and the adapter does not answer as it was trained"
                   : "would load the adapter and apply nothing");
  if (engine.has_chosen_targets) {
    findings.refuse(problem +
                    ". `dynamod serve` left them out to save GPU memory: start it again, and it "
                    "makes room for this adapter");
    return;
  }
  const std::string message = fmt::format("{}: add {} to that flag{}", problem,
                                          excerpt(fmt::format("{}", fmt::join(needed, " "))),
                                          rules.has(SlotTrait::kRefusesOtherTargets)
                                              ? " if the engine has such a choice, or write `all`"
                                              : "");
  if (fails || !has_others) {
    findings.refuse_unsupported(message);
  } else {
    findings.warn(lora::kIgnoredWeights, message);
  }
}

}  // namespace

engines::SlotRules slot_rules_of(const EngineLimits& engine) {
  return engines::SlotRules(engine.slots.engine.value_or(engine.kind()), engine.version);
}

std::optional<engines::SlotCost> slot_cost_of(const BaseModel& base, const EngineLimits& engine,
                                              unsigned rank) {
  const std::optional<engines::SlotModel> model = slot_model_of(base);
  if (!model) return std::nullopt;
  engines::SlotSettings settings = engine.slots;
  settings.rank = engine.rank_max == 0 ? rank : engine.rank_max;
  return engines::slot_cost(*model, settings, slot_rules_of(engine));
}

void check_slots(const SortedTensors& tensors, const Architecture* model, AdapterReport& report,
                 Findings& findings) {
  const EngineLimits& engine = findings.engine();
  const engines::SlotRules rules = slot_rules_of(engine);
  std::optional<engines::SlotModel> slots;
  if (model != nullptr) slots = slot_model_of(model->base);
  report.host_slot_bytes = host_slot_bytes(tensors, engine);
  if (slots) {
    engines::SlotSettings settings = engine.slots;
    settings.rank = report.slot_rank = std::max(report.rank, engine.rank_max);
    report.slot_bytes = engines::slot_cost(*slots, settings, rules).batch_slot_bytes;
  }
  std::set<std::string> left_out;
  bool has_selected = false;
  std::string_view previous;
  for (const auto& module : tensors.modules) {
    const std::string_view path = target_path(module.first);
    if (std::exchange(previous, path) == path) continue;
    const ModuleMatch::Fate fate = match_module(module.first, model, engine.loader).fate;
    if (fate == ModuleMatch::Fate::kTower || fate == ModuleMatch::Fate::kUnmatched) continue;
    const std::string_view name = leaf_of(path);
    if (is_classifier(path)) continue;
    if (report.targets.size() < engines::kSlotTargetsMax) report.targets.insert(excerpt(name));
    if (is_selected(path, slots, engine)) {
      has_selected = true;
    } else if (left_out.size() < engines::kSlotTargetsMax) {
      left_out.insert(excerpt(name));
    }
  }
  if (!left_out.empty() && report.problems.empty())
    report_left_out(left_out, has_selected, report.config, findings);
}

}  // namespace dynamod::adapter
