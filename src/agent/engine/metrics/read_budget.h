// Limits the share of an engine's time that goes into rendering its metrics. Pure.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/system/clock.h"

namespace dynamod::engine {

enum class ReadPriority : std::uint8_t {
  kRoutine,  // leaves half of the savings to the others
  kNormal,
  kOverload,  // It may borrow one read.
  kUrgent,    // It may borrow two more, which a stall needs: one to compare, and one to confirm.
};

// A token bucket, in which a read that overdraws it delays the next.
class ReadBudget {
 public:
  // What an unused budget saves up, so that the first reads of a burst follow each other quickly.
  static constexpr Duration kSavingsMax = std::chrono::milliseconds(200);

  // Reads may take 1/`parts` of the engine's time.
  explicit ReadBudget(Duration::rep parts) : parts_(parts) {}

  [[nodiscard]] bool allows(ReadPriority priority, SteadyTime now) const;
  // Charges a completed read. An isolated delay that the page's size does not explain is left out.
  void charge(Duration took, std::size_t size_bytes, SteadyTime now);
  // Charges a read that did not complete, as much as the one before it. The engine may still be
  // rendering the page.
  void charge_timeout(SteadyTime now);

  void reset() { *this = ReadBudget(parts_); }

 private:
  void spend(Duration cost, SteadyTime now);

  Duration::rep parts_;
  SteadyTime repaid_at_ = SteadyTime::min();
  std::optional<Duration> last_cost_;
  std::array<Duration, 2> last_times_ = {};
};

}  // namespace dynamod::engine
