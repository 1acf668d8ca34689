// A departure lowers the cap by one, and an answer raises it by a fraction.
#include "protocol/placement/queue/batch_cap.h"

#include <algorithm>

#include "base/seconds.h"

namespace dynamod::placement {

namespace {

// A cap far above the running requests would take long to have an effect.
constexpr std::size_t kCapHeadroom = 4;
constexpr double kCapGrowthMin = 1.0 / 32;
// While nobody leaves, the cap grows quickly until answers take this part of the timeout. Their
// times arrive late, so a batch that is known to slow them down stops earlier.
constexpr double kSlowedAnswerTarget = 0.7;
constexpr double kAnswerTarget = 0.9;
// Answers that take this part of the timeout are those of more patient clients.
constexpr double kPatientAnswerMin = 1.125;

}  // namespace

void BatchCap::note_departure(const Run& run, BatchVerdict verdict, std::size_t running) {
  if (verdict == BatchVerdict::kUnrelated) return;
  if (verdict == BatchVerdict::kSmallIsNoUse) return size_.reset();
  timeout_ = std::max(run.time(), Duration(1));
  lowered_at_ = run.ended_at;
  const auto highest = static_cast<double>(running + kCapHeadroom);
  const double lowered = std::min(size_.value_or(highest), highest) - 1;
  size_ = verdict == BatchVerdict::kNoAnswers ? 1 : std::max(lowered, 1.0);
}

void BatchCap::note_answer(const Run& run, const EnginePace& pace, std::size_t running) {
  if (!size_) return;
  const double share = to_seconds(run.time()) / to_seconds(timeout_);
  used_ += (share - used_) / 16;
  const Duration calm_for = run.ended_at - lowered_at_;
  // The clients that left would not be answered in any batch, or they are gone.
  if (pace.is_slowed() ? used_ > kPatientAnswerMin && calm_for > timeout_
                       : share > kPatientAnswerMin)
    return size_.reset();
  const double lead = (pace.is_slowed() ? kSlowedAnswerTarget : kAnswerTarget) - used_;
  const double growth = std::max(4 * calm_for > timeout_ ? lead : 0, kCapGrowthMin);
  // A small batch is never held back, so the cap grows from what really runs.
  size_ = std::max(*size_, static_cast<double>(std::min(running, pace.uncapped_batch()))) + growth;
}

}  // namespace dynamod::placement
