// A load is known to hang only once another has ended. Until then, the adapter may just be large.
#include "controllers/model/placement/substitutes.h"

#include <algorithm>
#include <chrono>

#include "kinds/model/assessment.h"
#include "kinds/model/reasons.h"

namespace dynamod::controllers::model {

Substitutes plan_substitutes(std::span<const AdapterView> assigned, const Text& source,
                             SteadyTime now) {
  constexpr Duration kSlowLoad = std::chrono::seconds(3);
  // A checkpoint that no engine can load should not reach the whole fleet.
  constexpr std::size_t kSubstitutesMax = 6;
  Substitutes plan;
  std::size_t slow = 0;
  bool has_copy = false;
  for (const AdapterView& copy : assigned) {
    if (copy.failed && copy.failed->operation.source == source) {
      ++plan.count;
    } else if (!copy.running) {
      has_copy |= copy.listed;
    } else if (copy.called_at == SteadyTime() || now < copy.called_at + kSlowLoad) {
      plan.recheck_at = now + (kSlowLoad / 4);
    } else {
      ++slow;
    }
  }
  plan.count += has_copy ? slow : std::min<std::size_t>(slow, 1);
  plan.count = std::min(plan.count, kSubstitutesMax);
  return plan;
}

bool cannot_store(const AdapterView& copy) {
  return !copy.listed && copy.failed && copy.failed->failure.cause != lora::Cause::kSlots &&
         kinds::is_storage_fault(to_string(copy.failed->failure.reason));
}

bool is_refused(const AdapterView& copy) {
  return !copy.listed && copy.failed &&
         kinds::find_reason(to_string(copy.failed->failure.reason)).link == kinds::Link::kAdapter;
}

}  // namespace dynamod::controllers::model
