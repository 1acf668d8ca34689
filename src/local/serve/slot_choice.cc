// Each reduction applies only while the slots exceed their budget.
#include "local/serve/slot_choice.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/size.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/engines/slot_settings.h"
#include "protocol/engines/slot_sizing.h"
#include "protocol/placement/slots.h"

namespace dynamod::serve {

namespace {

using base::size_text;
using engines::SlotCost;
using engines::SlotModule;
using engines::SlotSettings;

// With one slot, two adapters never share a batch.
constexpr std::uint32_t kSharedBatchSlots = 2;

SlotCost measured_cost(const SlotNeeds& needs, const SlotSettings& settings,
                       const engines::SlotRules& rules) {
  SlotCost cost = engines::slot_cost(needs.model, settings, rules);
  const std::uint64_t whole = engines::slot_cost(needs.model, {}, rules).weight_bytes;
  if (needs.checkpoint_bytes == 0 || whole == 0) return cost;
  const double share = static_cast<double>(cost.weight_bytes) / static_cast<double>(whole);
  cost.weight_bytes =
      static_cast<std::uint64_t>(share * static_cast<double>(needs.checkpoint_bytes));
  return cost;
}

// A name from an adapter's file must not become another flag.
bool is_module_name(const std::string& name) {
  return !name.empty() &&
         std::ranges::all_of(name, [](char c) { return is_alphanumeric(c) || c == '_'; });
}

// The adapters' modules, and those that a later adapter is likely to have. Empty if there are no
// experts to leave out.
std::vector<std::string> targets_without_experts(const SlotNeeds& needs) {
  const auto is_expert = [](const SlotModule& module) { return module.experts != 0; };
  if (!std::ranges::any_of(needs.model.modules, is_expert) ||
      needs.targets.contains(std::string(engines::kExpertsTarget)))
    return {};
  std::set<std::string> names = needs.targets;
  std::erase_if(names, [](const std::string& name) { return !is_module_name(name); });
  for (const SlotModule& module : needs.model.modules) {
    const bool is_linear =
        module.kind != SlotModule::Kind::kEmbedding && module.kind != SlotModule::Kind::kHead;
    const bool is_rare = module.name == "gate" || module.name == "conv1d";
    if (is_linear && !is_expert(module) && !is_rare) names.insert(module.name);
  }
  return {names.begin(), names.end()};
}

std::uint32_t fitting_slots(const SlotCost& cost, std::uint64_t usable_bytes) {
  const std::uint64_t budget = engines::slot_budget_bytes(cost.weight_bytes, usable_bytes);
  return static_cast<std::uint32_t>(
      std::min(budget / std::max<std::uint64_t>(cost.batch_slot_bytes, 1), cost.batch_slots));
}

// `least` are the slots that the engine gets in any case.
placement::Slots sized_slots(const SlotNeeds& needs, const SlotCost& cost,
                             std::uint64_t usable_bytes, placement::Slots least) {
  const std::uint64_t context =
      needs.cache.context_tokens == 0 ? cost.context_tokens : needs.cache.context_tokens;
  engines::SlotBounds bounds{.least = least};
  if (needs.batch_size != 0) bounds.most.batch = std::min(bounds.most.batch, needs.batch_size);
  if (needs.user.batch_slots != 0 || needs.cache.is_fixed || context == 0)
    bounds.most.batch = least.batch;
  if (needs.host_slots != 0) bounds.most.host = least.host;
  return engines::size_slots(cost,
                             {.gpu_bytes = engines::expected_gpu_room(cost, usable_bytes),
                              .context_bytes = context * cost.token_bytes.most,
                              .ram_bytes = needs.ram_bytes,
                              .processes = needs.user.processes()},
                             bounds);
}

// Returns why the room for further batch slots is uncertain, or "".
std::string uncertain_memory_use(const SlotNeeds& needs) {
  if (!needs.unestimated_use.empty()) return needs.unestimated_use;
  // A config does not say how much of a checkpoint is left unquantized.
  const bool has_files = needs.checkpoint_bytes != 0 || needs.hub_bytes != 0;
  return has_files || needs.model.bytes_per_weight == 2 ? "" : "the quantized weights";
}

void add_fitting_slots(const SlotNeeds& needs, const engines::SlotRules& rules,
                       std::uint64_t usable_bytes, SlotChoice& choice) {
  SlotSettings& settings = choice.settings;
  // Injection gives the engine these host slots, unless a flag sets them.
  const std::uint32_t usual_host = needs.host_slots != 0
                                       ? needs.host_slots
                                       : std::max(engines::kDefaultHostSlots, settings.batch_slots);
  const placement::Slots least{.host = usual_host, .batch = settings.batch_slots};
  SlotNeeds listed = needs;
  if (needs.hub_bytes > engines::slot_cost(needs.model, {}, rules).weight_bytes)
    listed.checkpoint_bytes = needs.hub_bytes;
  placement::Slots sized =
      sized_slots(needs, measured_cost(listed, settings, rules), usable_bytes, least);
  if (const std::string use = uncertain_memory_use(needs);
      !use.empty() && sized.batch > least.batch) {
    choice.report.push_back(
        fmt::format("Up to {} batch slots may fit, but dynamod cannot estimate the memory for {}. "
                    "To try more, write {} after --.",
                    sized.batch, use, rules.flags().batch));
    sized = least;
  }
  if (sized.batch != settings.batch_slots)
    choice.flags.push_back(fmt::format("{}={}", rules.flags().batch, sized.batch));
  if (sized.host != usual_host)
    choice.flags.push_back(fmt::format("{}={}", rules.flags().host, sized.host));
  settings.batch_slots = sized.batch;
  choice.host_slots = sized.host;
}

void name_both_counts(const engines::SlotRules& rules, SlotChoice& choice) {
  for (const std::string& flag :
       {fmt::format("{}={}", rules.flags().batch, choice.settings.batch_slots),
        fmt::format("{}={}", rules.flags().host, choice.host_slots)}) {
    if (std::ranges::count(choice.flags, flag) == 0) choice.flags.push_back(flag);
  }
}

std::string cost_line(const SlotChoice& choice, const SlotNeeds& needs) {
  const std::uint64_t gpu_bytes = needs.gpu_bytes;
  return fmt::format("At rank {}, {}{}. Each of {} host slots takes up to {} of RAM.",
                     choice.settings.rank,
                     needs.runs_on_cpu ? choice.cost.text("of RAM") : choice.cost.text(),
                     gpu_bytes == 0 ? "" : fmt::format(", of {} in all", size_text(gpu_bytes)),
                     choice.host_slots, size_text(choice.cost.host_slot_bytes));
}

}  // namespace

SlotChoice choose_slots(const SlotNeeds& needs, const engines::SlotRules& rules) {
  SlotChoice choice{.settings = needs.user};
  SlotSettings& settings = choice.settings;
  const auto usable =
      static_cast<std::uint64_t>(static_cast<double>(needs.gpu_bytes) * settings.gpu_share);
  const auto cost = [&] { return measured_cost(needs, settings, rules); };
  const bool chooses_count = settings.batch_slots == 0;
  if (chooses_count) {
    settings.batch_slots = engines::kDefaultBatchSlots;
    if (needs.host_slots != 0)
      settings.batch_slots = std::min(settings.batch_slots, needs.host_slots);
  }
  settings.rank = needs.rank_limit;
  const SlotCost usual = cost();

  std::vector<std::string> changes;
  if (engines::crowds_kv_cache(usual, usable) && settings.targets.empty()) {
    settings.targets = targets_without_experts(needs);
    if (!settings.targets.empty()) {
      choice.flags = settings.targets;
      choice.flags.insert(choice.flags.begin(), "--lora-target-modules");
      changes.emplace_back("the experts are left out, and a later adapter for them is refused");
    }
  }
  const std::uint32_t least =
      chooses_count ? std::min(kSharedBatchSlots, settings.batch_slots) : settings.batch_slots;
  // Without the GPU's size, or with weights that do not fit as they are, the budget is a guess.
  const bool knows_room = usable > usual.weight_bytes;
  if (knows_room && fitting_slots(cost(), usable) < least && needs.rank_limit_min < settings.rank) {
    settings.rank = needs.rank_limit_min;
    changes.push_back(fmt::format("the rank limit is {}", settings.rank));
  }
  const std::uint32_t fitting = std::max(fitting_slots(cost(), usable), 1U);
  if (knows_room && chooses_count && fitting < settings.batch_slots) {
    settings.batch_slots = fitting;
    choice.flags.push_back(fmt::format("{}={}", rules.flags().batch, fitting));
    changes.push_back(fmt::format("a batch holds {} adapter{}", fitting, fitting == 1 ? "" : "s"));
  }

  add_fitting_slots(needs, rules, usable, choice);
  if (needs.names_both_counts) name_both_counts(rules, choice);
  choice.cost = cost();
  choice.report.insert(choice.report.begin(), cost_line(choice, needs));
  if (!changes.empty()) {
    choice.report.push_back(fmt::format(
        "{} slots of rank {} would take {} from the KV cache, so {}. To choose yourself, write {}, "
        "--max-lora-rank or --lora-target-modules after --.",
        usual.batch_slots, needs.rank_limit, size_text(usual.batch_bytes()),
        fmt::join(changes, "; "), rules.flags().batch));
  }
  if (usable != 0 && !knows_room) {
    choice.report.emplace_back(
        "warning: the weights exceed vLLM's share of the GPU, so it may not start: use a "
        "quantized model, or write --tensor-parallel-size after -- to use more GPUs");
  } else if (engines::crowds_kv_cache(choice.cost, usable)) {
    choice.fits_gpu = !knows_room;
    choice.report.push_back(fmt::format(
        "warning: the batch slots {}crowd out the KV cache, and vLLM may not start: {}",
        knows_room ? "" : "may ",
        settings.batch_slots > 1 ? engines::smaller_slots_advice(rules)
                                 : "use adapters of a lower rank, a quantized model or more GPUs"));
  }
  return choice;
}

}  // namespace dynamod::serve
