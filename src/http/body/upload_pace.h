// Ends an upload that holds memory and falls behind while other bodies wait for that memory.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/interruptible.h"
#include "base/system/clock.h"
#include "http/body/memory_budget.h"
#include "http/message.h"

namespace dynamod::http {

// An upload can be at most one second ahead of this rate, so one that stalls ends after a second.
inline constexpr std::size_t kContendedBytesPerSecondMin = std::size_t{256} << 10;

class UploadPace {
 public:
  // `clock` and `budget` outlive it. `kind` is the class of the upload's reservation.
  UploadPace(Clock& clock, MemoryBudget& budget, MemoryUse kind);
  UploadPace(const UploadPace&) = delete;
  UploadPace& operator=(const UploadPace&) = delete;

  ~UploadPace() { clock_.cancel(timer_); }

  // The body's next piece, or kTimeout once the upload has fallen behind.
  [[nodiscard]] Async<std::optional<std::string>> next(Body& body);

 private:
  void schedule_check();
  void check();

  Clock& clock_;
  MemoryBudget& budget_;
  MemoryUse kind_;
  std::size_t credit_bytes_ = kContendedBytesPerSecondMin;
  Clock::TimerId timer_ = 0;
  std::shared_ptr<Interruption> interruption_ = std::make_shared<Interruption>();
};

}  // namespace dynamod::http
