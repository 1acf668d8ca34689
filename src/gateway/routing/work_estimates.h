// Keeps the speeds and the queue_end of a fleet's WorkerLoads, from the agents' reports and from
// the requests that this gateway has sent since.
#pragma once

#include <vector>

#include "gateway/routing/candidate.h"
#include "protocol/placement/work_report.h"

namespace dynamod::gateway {

// One request's part of a worker's queue.
struct QueuedWork {
  Duration duration = {};
  SteadyTime end = {};
};

class WorkEstimates {
 public:
  // It keeps the loads of `workers` up to date. That outlives the object, and is indexed by
  // WorkerId.
  explicit WorkEstimates(std::vector<Candidate>& workers) : workers_(workers) {}

  // Resets the estimates of a worker that is new or removed.
  void reset(WorkerId id);
  // A speed that the report lacks is the fleet's median.
  void apply(WorkerId id, const placement::WorkReport& report, SteadyTime now);

  // Call before the request is counted.
  [[nodiscard]] QueuedWork add(WorkerId id, Duration work, SteadyTime now);
  void remove(WorkerId id, const QueuedWork& work, SteadyTime now);

 private:
  void update_median(SteadyTime now);

  std::vector<Candidate>& workers_;
  std::vector<placement::Speeds> reported_;
  std::vector<SteadyTime> unreported_ends_;  // They count only the requests since the last report.
  placement::Speeds median_ = placement::kDefaultSpeeds;  // it outlasts the reports
  bool is_median_stale_ = false;
  SteadyTime next_median_at_ = SteadyTime::min();
};

}  // namespace dynamod::gateway
