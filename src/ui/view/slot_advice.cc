// The pods of a workload share one template, so the one with the least room decides.
#include "ui/view/slot_advice.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/system/clock.h"
#include "base/text/size.h"
#include "kinds/group_pod.h"
#include "kinds/names.h"
#include "kinds/worker/dynamo_pod.h"
#include "kube/container.h"
#include "kube/metadata.h"
#include "kube/pod.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/engine_slots.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/kv_cache.h"
#include "protocol/engines/slot_edit.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/engines/slot_settings.h"
#include "protocol/engines/slot_sizing.h"
#include "protocol/placement/slots.h"
#include "protocol/telemetry/slot_facts.h"
#include "ui/view/capacity.h"
#include "ui/view/observation.h"
#include "ui/view/view.h"
#include "ui/view/workloads.h"

namespace dynamod::view {

namespace {

using engines::Option;
using placement::Slots;
using telemetry::SlotFacts;

// Requests wait for slots in bursts, and the advice should not come and go with them.
constexpr Duration kSlotWaitMemory = std::chrono::minutes(1);
constexpr std::uint64_t kContextStep = 1024;  // An advised context is a multiple of this.

struct WorkerEngine {
  json::object container;
  engines::CommandLine line;
};

struct SlotFit {
  Slots now = {};  // `host` is 0 if no flag states it
  Slots sized = {};
  std::uint64_t batch_slot_bytes = 0;
  std::uint64_t host_slot_bytes = 0;
  std::uint64_t cache_bytes = 0;
  bool is_at_limit = false;  // No amount of memory would give it more batch slots than `sized`.
  // The context that the engine will choose with `sized`; 0 if it keeps its context.
  std::uint64_t shortened_context = 0;
  // This many batch slots would fit if the user set the context to `short_context` tokens.
  std::uint32_t batch_with_short_context = 0;
  std::uint64_t short_context = 0;
  std::string_view context_flag = {};
};

std::optional<WorkerEngine> engine_in(const kube::Pod& pod, engines::EngineKind kind) {
  for (const kube::Container& container : pod.spec.containers) {
    if (container.name == kinds::kAgentContainer) continue;
    json::object fields = kinds::container_fields(container);
    engines::CommandLine line = engines::read_command_line(fields, kind);
    fields["name"] = container.name;
    if (line.options.is_on(Option::kEnableLora))
      return WorkerEngine{std::move(fields), std::move(line)};
  }
  return std::nullopt;
}

Slots current_slots(const engines::CommandLine& line) {
  Slots slots = engines::stated_slots(line);
  if (slots.batch == 0) {
    slots.batch = engines::SlotRules(line.engine).flags().batch_default -
                  engines::base_model_batch_slots(line.engine);
  }
  return slots;
}

engines::SlotBounds bounds_of(const engines::CommandLine& line) {
  engines::SlotBounds bounds{.least = current_slots(line),
                             .base_slots = engines::base_model_batch_slots(line.engine)};
  if (const auto requests = line.options.number(Option::kBatchSize))
    bounds.most.batch =
        static_cast<std::uint32_t>(std::min<std::int64_t>(*requests, bounds.most.batch));
  if (line.options.is_on(Option::kOverlapLoading)) bounds.host_per_batch_slot = 2;
  if (bounds.least.host != 0) return bounds;
  // Without the flag, vLLM has as many host slots as batch slots, and SGLang has no limit.
  bounds.least.host = line.engine == engines::EngineKind::kVllm ? bounds.least.batch : UINT32_MAX;
  return bounds;
}

// `dynamod up` adds --max-model-len=auto without changing the pod. That shows only when the engine
// has shortened its context to the whole cache.
bool chooses_context(const engines::CommandLine& line, const SlotFacts& facts) {
  if (line.engine != engines::EngineKind::kVllm) return false;
  if (const engines::OptionValue* length = line.options.find(Option::kContextLength))
    return length->is_final && (length->word.is("auto") || length->word.is("-1"));
  return facts.engine_context_tokens < facts.model_context_tokens &&
         facts.engine_context_tokens >= facts.cache_tokens - (facts.cache_tokens / 200);
}

// Returns how many tokens the cache still holds with `batch` slots. A slot may take a tenth more
// than its estimate.
std::uint64_t tokens_left(const SlotFit& fit, const SlotFacts& facts, std::uint32_t batch) {
  const double taken = 1.1 * static_cast<double>((batch - fit.now.batch) * fit.batch_slot_bytes);
  const double share = std::max(0.0, 1 - (taken / static_cast<double>(fit.cache_bytes)));
  return static_cast<std::uint64_t>(share * static_cast<double>(facts.cache_tokens));
}

// Empty if the flags cannot be changed, or if it is not known what more slots would take away.
std::optional<SlotFit> fit_of(WorkerEngine engine, const SlotFacts& facts, std::uint64_t ram_bytes,
                              Shortage shortage) {
  const engines::CommandLine& line = engine.line;
  const engines::CacheSettings cache = engines::read_cache_settings(line.options);
  std::uint64_t context = facts.engine_context_tokens;
  if (context == 0) context = cache.context_tokens;
  if (context == 0) context = facts.model_context_tokens;
  const Slots now = current_slots(line);
  if (context == 0 || cache.is_fixed || engines::pins_adapters(line) ||
      !engines::set_slot_flags(engine.container, line.engine, now))
    return std::nullopt;
  const auto token_bytes =
      static_cast<std::uint64_t>(static_cast<double>(facts.token_bytes) * cache.token_scale);
  engines::SlotBounds bounds = bounds_of(line);
  SlotFit fit{.now = now,
              .batch_slot_bytes = facts.batch_slot_bytes,
              .host_slot_bytes = facts.host_slot_bytes,
              .cache_bytes = std::max<std::uint64_t>(facts.cache_tokens * token_bytes, 1)};
  const engines::SlotCost cost{.batch_slot_bytes = facts.batch_slot_bytes,
                               .host_slot_bytes = facts.host_slot_bytes,
                               .has_experts = facts.has_experts};
  engines::SlotRoom room{
      .gpu_bytes = fit.cache_bytes + ((now.batch + bounds.base_slots) * facts.batch_slot_bytes),
      .context_bytes = context * token_bytes,
      .ram_bytes = ram_bytes,
      .processes = engines::read_slot_settings(line.options, line.engine).processes()};
  engines::SlotRoom without_context = room;
  without_context.context_bytes = 0;
  fit.batch_with_short_context = engines::size_slots(cost, without_context, bounds).batch;
  fit.short_context =
      tokens_left(fit, facts, fit.batch_with_short_context) / kContextStep * kContextStep;
  fit.context_flag = facts.is_sglang ? "--context-length" : "--max-model-len";
  fit.sized = engines::size_slots(cost, room, bounds);
  fit.is_at_limit = fit.sized.batch >= bounds.most.batch;
  // Only the default slots may shorten a context that the engine chooses itself.
  const std::uint32_t usual = std::min(fit.batch_with_short_context, engines::kDefaultBatchSlots);
  if (fit.sized.batch < usual && chooses_context(line, facts)) {
    room = without_context;
    bounds.most.batch = usual;
    fit.sized = engines::size_slots(cost, room, bounds);
    fit.shortened_context = std::min(context, tokens_left(fit, facts, fit.sized.batch));
  }
  // Host slots that are short may double, however few the batch slots are.
  if (shortage == Shortage::kHostSlots && !line.options.is_on(Option::kOverlapLoading)) {
    bounds.host_per_batch_slot = bounds.most.host = std::max(fit.sized.host, 2 * now.host);
    fit.sized = engines::size_slots(cost, room, bounds);
  }
  // The flag would limit the number of adapters, which so far has no limit.
  if (now.host == 0) fit.sized.host = 0;
  return fit;
}

// A restart is not worth a few slots.
bool is_gain(std::uint32_t now, std::uint32_t sized) {
  return sized > now && 4 * std::uint64_t{sized} >= 5 * std::uint64_t{now};
}

std::string cost_text(const SlotFit& fit) {
  std::string text = "The command restarts the workers.";
  if (const std::uint64_t bytes = (fit.sized.batch - fit.now.batch) * fit.batch_slot_bytes) {
    text += fmt::format(
        " The slots take {} on each device, at most {} % of the KV cache.", base::size_text(bytes),
        std::ceil(100 * static_cast<double>(bytes) / static_cast<double>(fit.cache_bytes)));
  }
  if (fit.shortened_context != 0 && fit.sized.batch != fit.now.batch)
    text += fmt::format(" The context may shrink to about {} tokens.", fit.shortened_context);
  if (fit.sized.host != fit.now.host) {
    text += fmt::format(" {} host slots take up to {} of RAM.", fit.sized.host,
                        base::size_text(fit.sized.host * fit.host_slot_bytes));
  }
  return text;
}

class SlotAdviser {
 public:
  SlotAdviser(const Observation& observation, const Readings& readings, const Pods& pods)
      : observation_(observation), readings_(readings) {
    for (const auto& pod : pods) {
      if (!kube::terminating(*pod)) ++workers_on_node_[pod->spec.node_name];
    }
  }

  [[nodiscard]] bool has_waited(const kube::Pod& pod) const {
    const auto& time = reading_of(readings_, pod.metadata.key()).lacked_batch_slot;
    return time && observation_.time - *time < kSlotWaitMemory;
  }

  // Empty unless every ready pod has a fit, and all pods have the same slots.
  [[nodiscard]] std::optional<SlotFit> common_fit(const std::vector<const kube::Pod*>& pods,
                                                  Shortage shortage) const {
    std::optional<SlotFit> common;
    engines::EngineKind kind = engines::EngineKind::kVllm;
    for (const kube::Pod* pod : pods) {
      if (!kube::is_ready(*pod)) continue;
      const auto& report = reading_of(readings_, pod->metadata.key()).engine;
      if (!report || !report->slots) return std::nullopt;
      kind = report->slots->is_sglang ? engines::EngineKind::kSglang : engines::EngineKind::kVllm;
      std::optional<WorkerEngine> engine = engine_in(*pod, kind);
      if (!engine) return std::nullopt;
      const std::uint64_t ram = ram_of(*pod, text_in(engine->container, "name"), *report->slots);
      const std::optional<SlotFit> fit = fit_of(*std::move(engine), *report->slots, ram, shortage);
      if (!fit) return std::nullopt;
      if (!common) common = fit;
      common->sized = {.host = std::min(common->sized.host, fit->sized.host),
                       .batch = std::min(common->sized.batch, fit->sized.batch)};
      common->cache_bytes = std::min(common->cache_bytes, fit->cache_bytes);
      common->is_at_limit = common->is_at_limit && fit->is_at_limit;
      common->batch_with_short_context =
          std::min(common->batch_with_short_context, fit->batch_with_short_context);
      common->short_context = std::min(common->short_context, fit->short_context);
      if (fit->shortened_context != 0 &&
          (common->shortened_context == 0 || fit->shortened_context < common->shortened_context))
        common->shortened_context = fit->shortened_context;
    }
    const auto has_same_slots = [&](const kube::Pod* pod) {
      const std::optional<WorkerEngine> engine = engine_in(*pod, kind);
      return common && engine && current_slots(engine->line) == common->now;
    };
    return std::ranges::all_of(pods, has_same_slots) ? common : std::nullopt;
  }

 private:
  [[nodiscard]] std::uint64_t ram_of(const kube::Pod& pod, std::string_view container,
                                     const SlotFacts& facts) const {
    const auto limit =
        observation_.memory_limits.find({pod.metadata.key(), std::string(container)});
    if (limit != observation_.memory_limits.end()) return limit->second;
    return facts.node_ram_bytes / workers_on_node_.at(pod.spec.node_name);
  }

  const Observation& observation_;
  const Readings& readings_;
  std::map<std::string_view, std::uint64_t> workers_on_node_;
};

// "" if the workload lacks no slots that would fit.
std::string summary_of(const Base& base, const SlotFit& fit, bool has_waited) {
  const Shortage shortage = base.load ? base.load->shortage : Shortage::kNone;
  if (is_gain(fit.now.batch, fit.sized.batch) && base.adapters > fit.now.batch) {
    if (fit.now.batch == 1) {
      return fmt::format("Its {} adapters take turns in one batch slot, and {} would fit.",
                         base.adapters, fit.sized.batch);
    }
    if (has_waited || shortage == Shortage::kBatchSlots) {
      return fmt::format("Requests wait for a batch slot. Each worker has {}, and {} would fit.",
                         fit.now.batch, fit.sized.batch);
    }
  }
  if (shortage != Shortage::kHostSlots || !is_gain(fit.now.host, fit.sized.host)) return "";
  return fmt::format("Requests wait for a host slot. Each worker has {}, and {} would fit.",
                     fit.now.host, fit.sized.host);
}

bool needs_short_context(const SlotFit& fit) {
  return !is_gain(fit.now.batch, fit.sized.batch) && fit.short_context != 0 &&
         is_gain(fit.now.batch, fit.batch_with_short_context);
}

// Slots that fit count as unknown here, because the user may have no command that applies them.
MoreSlots more_slots_of(Shortage shortage, const std::optional<SlotFit>& fit) {
  if (!fit || (shortage == Shortage::kHostSlots && fit->now.host == 0)) return MoreSlots::kUnknown;
  const bool gains = shortage == Shortage::kHostSlots ? is_gain(fit->now.host, fit->sized.host)
                                                      : is_gain(fit->now.batch, fit->sized.batch);
  if (gains) return MoreSlots::kUnknown;
  if (shortage == Shortage::kHostSlots) return MoreSlots::kDoNotFit;
  if (needs_short_context(*fit)) return MoreSlots::kNeedShorterContext;
  return fit->is_at_limit ? MoreSlots::kAtLimit : MoreSlots::kDoNotFit;
}

Attention slots_item(const Base& base, std::string summary, const SlotFit& fit,
                     const std::string& workload, const CommandStyle& style) {
  return {
      .severity = Attention::Severity::kWarning,
      .subject = Attention::Subject::kBase,
      .ns = base.ns,
      .name = base.name,
      .summary = std::move(summary),
      .message = cost_text(fit),
      .command = fmt::format(
          "{} slots {} --batch-slots {}{} -n {}{}", style.plugin_name, workload, fit.sized.batch,
          fit.sized.host == 0 ? "" : fmt::format(" --host-slots {}", fit.sized.host), base.ns,
          style.plugin_flags),
      .reason = kSlotsShort};
}

// `dynamod slots` would stop this engine, so the user first has to choose a shorter context.
Attention short_context_item(const Base& base, const SlotFit& fit, const std::string& workload,
                             const CommandStyle& style) {
  Attention item = slots_item(
      base,
      fmt::format("Its {} adapters take turns in one batch slot, and more need a shorter context.",
                  base.adapters),
      fit, workload, style);
  item.message = fmt::format(
      "With {}={}, {} batch slots would fit. Changing the engine's flags restarts the workers.",
      fit.context_flag, fit.short_context, fit.batch_with_short_context);
  item.command = fmt::format("kubectl edit {} -n {}{}", workload.substr(0, workload.find(' ')),
                             base.ns, style.cluster_flags);
  return item;
}

}  // namespace

std::vector<Attention> advise_slots(const Observation& observation, const Readings& readings,
                                    View& view) {
  if (!observation.workers) return {};
  using BaseKey = std::pair<std::string_view, std::string_view>;
  std::map<BaseKey, std::string_view> base_of_pod;
  for (const Worker& worker : view.workers) base_of_pod[{worker.ns, worker.name}] = worker.base;
  std::map<BaseKey, std::map<std::string, std::vector<const kube::Pod*>>> workloads;
  for (const auto& pod : *observation.workers) {
    const auto base = base_of_pod.find({pod->metadata.ns, pod->metadata.name});
    if (base == base_of_pod.end() || kube::terminating(*pod) || kinds::is_group_follower(*pod))
      continue;
    workloads[{pod->metadata.ns, base->second}][workload_words(pod->metadata)].push_back(pod.get());
  }
  const SlotAdviser adviser(observation, readings, *observation.workers);
  std::vector<Attention> items;
  for (Base& base : view.bases) {
    if (base.adapters < 2) continue;
    const Shortage shortage = base.load ? base.load->shortage : Shortage::kNone;
    std::optional<MoreSlots> outlook;
    for (const auto& [workload, pods] : workloads[{base.ns, base.name}]) {
      const std::optional<SlotFit> fit = adviser.common_fit(pods, shortage);
      const bool has_waited =
          std::ranges::any_of(pods, [&](const kube::Pod* pod) { return adviser.has_waited(*pod); });
      const bool can_change = !workload.empty() && !observation.commands.is_serve;
      std::string summary = fit && can_change ? summary_of(base, *fit, has_waited) : "";
      MoreSlots more = more_slots_of(shortage, fit);
      if (fit && !summary.empty()) {
        items.push_back(slots_item(base, std::move(summary), *fit, workload, observation.commands));
        if (more == MoreSlots::kUnknown) more = MoreSlots::kFit;
      } else if (fit && can_change && fit->now.batch == 1 && needs_short_context(*fit)) {
        items.push_back(short_context_item(base, *fit, workload, observation.commands));
      }
      outlook = std::max(outlook.value_or(more), more);
    }
    if (base.load && outlook) base.load->more_slots = *outlook;
  }
  return items;
}

}  // namespace dynamod::view
