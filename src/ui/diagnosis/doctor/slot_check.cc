// The GPU's size is not known here, so the slots are compared with the weights.
#include "ui/diagnosis/doctor/slot_check.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "base/text/size.h"
#include "kinds/names.h"
#include "protocol/engines/slot_memory.h"
#include "ui/diagnosis/report.h"
#include "ui/shell_command.h"
#include "ui/view/metrics_text.h"
#include "ui/view/view.h"

namespace dynamod::diagnosis {

namespace {

constexpr const char* kSlotCheck = "slot memory";
constexpr double kReportedBytesMax = 1e19;  // fits 64 bits

std::string slot_cost_message(const SlotCosts::value_type& entry) {
  const auto& [pod, cost] = entry;
  return fmt::format("{}: {}; each loaded adapter takes up to {} of RAM", pod.text(), cost.text(),
                     base::size_text(cost.host_slot_bytes));
}

}  // namespace

std::optional<engines::SlotCost> read_slot_cost(std::string_view metrics) {
  std::optional<engines::SlotCost> cost;
  std::uint64_t batch_bytes = 0;
  const auto take = [&](const view::MetricLine& line) {
    if (line.name != "dynamod_agent_engine_memory_bytes") return;
    if (!(line.value >= 0 && line.value <= kReportedBytesMax)) return;
    if (!cost) cost.emplace();
    const auto bytes = static_cast<std::uint64_t>(line.value);
    const std::string_view part = line.label("part");
    if (part == "batch_slot") cost->batch_slot_bytes = bytes;
    if (part == "batch_slots") batch_bytes = bytes;
    if (part == "host_slot") cost->host_slot_bytes = bytes;
    if (part == "weights") cost->weight_bytes = bytes;
  };
  if (!view::read_metrics(metrics, take)) return std::nullopt;
  if (cost && cost->batch_slot_bytes != 0) cost->batch_slots = batch_bytes / cost->batch_slot_bytes;
  return cost;
}

std::vector<Finding> check_slot_costs(const SlotCosts& costs, const ui::ShellCommands& commands) {
  std::vector<Finding> findings;
  std::vector<std::string> unknown;
  const SlotCosts::value_type* largest = nullptr;
  for (const auto& entry : costs) {
    const auto& [pod, cost] = entry;
    if (cost.batch_slot_bytes == 0) {
      unknown.push_back(pod.text());
    } else if (engines::crowds_kv_cache(cost)) {
      findings.push_back(
          {kSlotCheck,
           Verdict::kWarning,
           "SlotsCrowdKVCache",
           slot_cost_message(entry),
           {.advice = "The engine takes this memory from its KV cache, whatever the adapters hold. "
                      "Unless the GPU has that much to spare, give the engine fewer batch slots "
                      "(--max-loras, --max-loras-per-batch) or a lower --max-lora-rank, or name "
                      "only the adapters' modules in --lora-target-modules.",
            .inspect = {commands.in(pod.ns).kubectl(
                {"logs", pod.name, "-c", std::string(kinds::kAgentContainer)})}}});
    } else if (largest == nullptr || cost.batch_bytes() > largest->second.batch_bytes()) {
      largest = &entry;
    }
  }
  if (findings.empty() && largest != nullptr)
    findings.push_back(passed(kSlotCheck, slot_cost_message(*largest)));
  if (!unknown.empty()) {
    findings.push_back({kSlotCheck, Verdict::kUnknown, "NotChecked",
                        short_list(unknown) + ": the agent lacks the base model's config.json"});
  }
  return findings;
}

std::vector<Finding> check_slot_counts(const std::vector<view::Attention>& items) {
  std::vector<Finding> findings;
  for (const view::Attention& item : items) {
    if (item.reason != view::kSlotsShort) continue;
    findings.push_back({"slots",
                        Verdict::kWarning,
                        std::string(item.reason),
                        fmt::format("{}/{}: {}", item.ns, item.name, item.summary),
                        {.advice = item.message, .fix = {item.command}}});
  }
  return findings;
}

}  // namespace dynamod::diagnosis
