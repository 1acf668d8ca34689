// Limits how many requests one tenant has in an engine, if a large batch slows the answers so much
// that its clients time out. A timeout lowers the cap by one, and an answer raises it by a
// fraction, or by more if it is early. It settles where about one client in 33 still times out.
//
// An engine that has never run a small batch is assumed to be quick with one, so an engine that is
// slow at any size can cause a needless cap. A patient tenant that fills a large batch slows
// everyone's answers, and is not capped. If neither the engine's gauges nor its batch size are
// known, the cap is the only protection, and takes longer to settle.
#pragma once

#include <cstddef>
#include <optional>

#include "base/system/clock.h"
#include "protocol/placement/queue/engine_pace.h"

namespace dynamod::placement {

// In every call, `running` is the number of the tenant's requests in the engine.
class BatchCap {
 public:
  // There is no cap until a departure is due to the batch.
  [[nodiscard]] bool is_reached_by(std::size_t running) const {
    return size_ && static_cast<double>(running + 1) > *size_;
  }

  void note_departure(const Run& run, BatchVerdict verdict, std::size_t running);
  void note_answer(const Run& run, const EnginePace& pace, std::size_t running);

 private:
  std::optional<double> size_;
  Duration timeout_ = {};  // the stay of the latest client that has lowered the cap
  SteadyTime lowered_at_ = {};
  unsigned answers_ = 0;  // that `used_` is the mean of
  double used_ = 0;       // the part of that timeout which the recent answers took
};

}  // namespace dynamod::placement
