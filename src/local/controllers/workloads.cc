// Conditions of workloads.
#include "local/controllers/workloads.h"

#include <algorithm>
#include <utility>

namespace dynamod::controllers::builtin {

const WorkloadCondition* find_condition(const WorkloadConditions& conditions,
                                        std::string_view type) {
  const auto found = std::ranges::find(conditions, type, &WorkloadCondition::type);
  return found == conditions.end() ? nullptr : &*found;
}

void set_condition(WorkloadConditions& conditions, WorkloadCondition wanted) {
  if (const WorkloadCondition* const known = find_condition(conditions, wanted.type)) {
    if (known->status == wanted.status && known->reason == wanted.reason) return;
    if (known->status == wanted.status) wanted.last_transition_time = known->last_transition_time;
  }
  remove_condition(conditions, wanted.type);
  conditions.push_back(std::move(wanted));
}

void remove_condition(WorkloadConditions& conditions, std::string_view type) {
  std::erase_if(conditions, [&](const WorkloadCondition& each) { return each.type == type; });
}

}  // namespace dynamod::controllers::builtin
