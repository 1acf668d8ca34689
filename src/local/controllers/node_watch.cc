// Conditions into taints.
#include "local/controllers/node_watch.h"

#include <algorithm>

namespace dynamod::controllers::builtin {

namespace {

using kube::ConditionStatus;

struct Rule {
  const char* condition;
  ConditionStatus status;
  const char* key;
  bool evicts = false;  // NoExecute too
};

constexpr Rule kRules[] = {
    {"Ready", ConditionStatus::kFalse, "node.kubernetes.io/not-ready", true},
    {"Ready", ConditionStatus::kUnknown, "node.kubernetes.io/unreachable", true},
    {"MemoryPressure", ConditionStatus::kTrue, "node.kubernetes.io/memory-pressure"},
    {"DiskPressure", ConditionStatus::kTrue, "node.kubernetes.io/disk-pressure"},
    {"PIDPressure", ConditionStatus::kTrue, "node.kubernetes.io/pid-pressure"},
};

constexpr const char* kUnschedulable = "node.kubernetes.io/unschedulable";

const kube::PodCondition* condition_of(const Node& node, std::string_view type) {
  const auto found = std::ranges::find(node.status.conditions, type, &kube::PodCondition::type);
  return found == node.status.conditions.end() ? nullptr : &*found;
}

void set_taint(std::vector<Taint>& taints, Taint taint, bool wanted) {
  const auto same = [&](const Taint& each) {
    return each.key == taint.key && each.effect == taint.effect;
  };
  const bool there = std::ranges::any_of(taints, same);
  if (there && !wanted) std::erase_if(taints, same);
  if (!there && wanted) taints.push_back(std::move(taint));
}

}  // namespace

std::vector<Taint> taints_of(const Node& node, WallTime now) {
  std::vector<Taint> taints = node.spec.taints;
  for (const Rule& rule : kRules) {
    const kube::PodCondition* const condition = condition_of(node, rule.condition);
    const bool holds = condition != nullptr && condition->status == rule.status;
    set_taint(taints, {.key = rule.key, .effect = "NoSchedule", .time_added = now}, holds);
    if (rule.evicts)
      set_taint(taints, {.key = rule.key, .effect = "NoExecute", .time_added = now}, holds);
  }
  set_taint(taints, {.key = kUnschedulable, .effect = "NoSchedule", .time_added = now},
            node.spec.unschedulable);
  return taints;
}

std::optional<kube::PodCondition> silent_condition(const Node& node, WallTime now) {
  const kube::PodCondition* const ready = condition_of(node, "Ready");
  if (ready != nullptr && ready->status == ConditionStatus::kUnknown) return std::nullopt;
  return kube::PodCondition{.type = "Ready",
                            .status = ConditionStatus::kUnknown,
                            .reason = "NodeStatusUnknown",
                            .message = "Kubelet stopped posting node status.",
                            .last_transition_time = now};
}

}  // namespace dynamod::controllers::builtin
