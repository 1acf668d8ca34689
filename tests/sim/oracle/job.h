// Runs a workload's clients and events on a fleet, with dynamod or without. No client gives up.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sim/oracle/workload.h"
#include "testing/sim_loop.h"

namespace dynamod::sim {

// One request, as its client has seen it.
struct Verdict {
  SteadyTime sent = {};
  std::optional<SteadyTime> first_output = {};
  SteadyTime ended = {};
  int status = 0;
  std::string failure = "never ends";  // a status and a code; "" for a whole and right answer
  std::string detail = {};
  // At its gateway, with its own: the greater of the numbers at its start and at its end.
  std::size_t open_requests = 0;
  std::size_t open_bytes = 0;
  std::optional<SteadyTime> gateway_deleted_at = {};
};

struct JobResult {
  SteadyTime begun;
  Duration took;
  std::vector<Verdict> verdicts;  // one for each Ask
};

class JobFleet {
 public:
  virtual ~JobFleet() = default;

  // Sends the workload's request of that number. Fills in all of `verdict` but its two ends.
  virtual Task<> ask(std::size_t number, Verdict* verdict) = 0;
  virtual void add_worker() = 0;
  virtual void delete_worker() = 0;
  virtual void roll_gateways() = 0;
};

// Returns when every request has ended, or after `limit`.
[[nodiscard]] JobResult run_job(testing::SimLoop& loop, const Workload& workload, JobFleet& fleet,
                                Duration limit);

}  // namespace dynamod::sim
