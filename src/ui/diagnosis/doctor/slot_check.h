// The check of what engines' slots cost, from the metrics of their agents. Pure.
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "kube/metadata.h"
#include "protocol/engines/slot_memory.h"
#include "ui/diagnosis/report.h"
#include "ui/shell_command.h"
#include "ui/view/view.h"

namespace dynamod::diagnosis {

// The key is the pod that was asked. Each workload has one entry.
using SlotCosts = std::map<kube::ObjectKey, engines::SlotCost>;

// Empty for an agent that does not report the cost. All zeros if it lacks the base model's config.
[[nodiscard]] std::optional<engines::SlotCost> read_slot_cost(std::string_view metrics);

// A warning for each workload whose slots crowd out its KV cache, or else one finding for the most
// expensive slots; and one for all workloads whose cost is not known.
[[nodiscard]] std::vector<Finding> check_slot_costs(const SlotCosts& costs,
                                                    const ui::ShellCommands& commands);

// A warning for each workload that lacks slots which would fit.
[[nodiscard]] std::vector<Finding> check_slot_counts(const std::vector<view::Attention>& items);

}  // namespace dynamod::diagnosis
