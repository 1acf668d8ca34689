#include "protocol/placement/queue/batch_cap.h"

#include <algorithm>

#include "base/seconds.h"

namespace dynamod::placement {

namespace {

// A cap far above the running requests would take long to have an effect.
constexpr std::size_t kCapHeadroom = 4;
constexpr double kCapGrowthMin = 1.0 / 32;
constexpr double kCapGrowthMax = 4;
constexpr unsigned kAveragedAnswers = 16;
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
  timeout_ = std::max(run.stay(), Duration(1));
  lowered_at_ = run.ended_at;
  if (verdict == BatchVerdict::kNoAnswers) answers_ = 0;
  const auto highest = static_cast<double>(running + kCapHeadroom);
  const double lowered = std::min(size_.value_or(highest), highest) - 1;
  size_ = verdict == BatchVerdict::kNoAnswers ? 1 : std::max(lowered, 1.0);
}

void BatchCap::note_answer(const Run& run, const EnginePace& pace, std::size_t running) {
  if (!size_) return;
  const double share = to_seconds(run.time()) / to_seconds(timeout_);
  answers_ = std::min(answers_ + 1, kAveragedAnswers);
  used_ += (share - used_) / answers_;
  const Duration calm_for = run.ended_at - lowered_at_;
  // The clients that left would not be answered in any batch, or they are gone.
  if (pace.is_slowed() ? used_ > kPatientAnswerMin && calm_for > timeout_
                       : share > kPatientAnswerMin)
    return size_.reset();
  // An answer's time grows at most in proportion to its batch, so this batch would meet the target.
  const double target = pace.is_slowed() ? kSlowedAnswerTarget : kAnswerTarget;
  const double fitting = static_cast<double>(run.batch_at_start) * target / std::max(used_, 0.01);
  const bool is_calm = to_seconds(calm_for) > std::min(used_, 0.25) * to_seconds(timeout_);
  const double lead = std::max(target - used_, (fitting - *size_) / kAveragedAnswers);
  const double growth = std::clamp(is_calm ? lead : 0, kCapGrowthMin, kCapGrowthMax);
  // A small batch is never held back, so the cap grows from what really runs.
  size_ = std::max(*size_, static_cast<double>(std::min(running, pace.uncapped_batch()))) + growth;
}

}  // namespace dynamod::placement
