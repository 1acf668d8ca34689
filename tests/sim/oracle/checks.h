// Compares a job on dynamod with the same job on the bare engines. It uses only what clients,
// engines and the access log have seen. Pure.
//
// 1. A request that the bare engines answer is answered whole, with the right weights, unless its
//    own numbers show a stated limit. --hold-limit is none here: workers and files come in time.
// 2. No planned event cuts an answer that ends within its pod's grace period.
// 3. The job takes at most 1.1 times as long, and a few seconds. The bare engines' time is that of
//    their least lucky order of requests.
// 4. A request runs in one engine, is billed once, and does not move back and forth.
// 5. New workers take their part of a backlog.
// 6. A short request is not held back while a long one keeps its adapter's batch slot anyway.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/oracle/job.h"

namespace dynamod::sim {

struct PodEnd {
  std::optional<SteadyTime> deleted_at;
  std::optional<SteadyTime> killed_at;  // if it has outlasted its grace period
};

struct Comparison {
  const Workload& workload;
  const JobResult& bare;
  const JobResult& bare_handing_back;  // with LeftQueue::kRepeated
  const JobResult& job;
  const std::map<std::string, RequestHistory>& histories;
  std::map<std::string, PodEnd> pods = {};
};

[[nodiscard]] std::string request_id(std::size_t number);

// One line with the times, their ratio, and a tally of the results by status and code.
[[nodiscard]] std::string summarize(const Comparison& comparison);
// One line for each kind of breach, with its count and its first example.
[[nodiscard]] std::vector<std::string> find_breaches(const Comparison& comparison);

}  // namespace dynamod::sim
