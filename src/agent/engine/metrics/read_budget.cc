// The cost of a read is the time that it took, which is never less than the engine's CPU time.
#include "agent/engine/metrics/read_budget.h"

#include <algorithm>

namespace dynamod::engine {

namespace {

// Above what the Prometheus client needs for a page of any size.
constexpr Duration kPlausibleCostPerPage = std::chrono::milliseconds(2);
constexpr std::chrono::nanoseconds kPlausibleCostPerByte{200};
constexpr Duration kFirstTimeoutCost = std::chrono::seconds(1);

}  // namespace

bool ReadBudget::allows(ReadPriority priority, SteadyTime now) const {
  Duration overdraft{};
  if (priority == ReadPriority::kRoutine) overdraft = -kSavingsMax / 2;
  if (priority == ReadPriority::kOverload) overdraft = last_cost_.value_or(Duration());
  if (priority == ReadPriority::kUrgent) overdraft = 3 * last_cost_.value_or(Duration());
  return now + (overdraft * parts_) >= repaid_at_;
}

// A server that was stopped for a while has spent nothing on the read. So time that the page's size
// does not explain is charged only if the two reads before were as slow.
void ReadBudget::charge(Duration took, std::size_t size_bytes, SteadyTime now) {
  const Duration plausible =
      kPlausibleCostPerPage + (kPlausibleCostPerByte * static_cast<Duration::rep>(size_bytes));
  spend(std::min(took, std::max(plausible, std::ranges::min(last_times_))), now);
  last_times_ = {last_times_.back(), took};
}

void ReadBudget::charge_timeout(SteadyTime now) {
  spend(last_cost_.value_or(kFirstTimeoutCost), now);
}

void ReadBudget::spend(Duration cost, SteadyTime now) {
  last_cost_ = cost;
  repaid_at_ = std::max(repaid_at_, now - (kSavingsMax * parts_)) + (cost * parts_);
}

}  // namespace dynamod::engine
