// Adds the agent to one workload, or updates the agent that an earlier run added. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "base/result.h"
#include "install/inject.h"

namespace dynamod::install {

struct InjectionTarget {
  std::size_t container = 0;  // the index of the engine's
  std::string base_model = {};
  std::string model = {};  // that the engine loads; "" if that is not known
  // The engine's container in a LeaderWorkerSet's workerTemplate, if that is a second template.
  std::size_t follower_container = 0;
};

struct WorkloadReport {
  std::string note = {};
  std::vector<std::string> warnings = {};
  std::string operator_account = {};  // "" unless the agent requires tokens
  bool is_for_gateway = false;
  bool has_weights = false;
  // This Service must publish the names of unready pods; "" means none.
  std::string group_service = {};
};

// `workload` is a Deployment, a StatefulSet or a LeaderWorkerSet. Error kInvalid if its pods cannot
// take the agent.
[[nodiscard]] Result<WorkloadReport> inject_workload(json::object& workload,
                                                     const InjectionTarget& target,
                                                     const InjectOptions& options);

// Whether an earlier run prepared the workload for a gateway.
[[nodiscard]] bool is_behind_gateway(const json::object& workload);

}  // namespace dynamod::install
