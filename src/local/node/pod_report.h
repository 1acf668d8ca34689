// The status of a pod as the node reports it: phase, conditions and container statuses, in
// kubelet's words. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "local/node/container_state.h"
#include "local/node/pod_plan.h"
#include "local/node/pod_spec.h"

namespace dynamod::node {

// What the status says besides the containers.
struct PodFacts {
  PodGoal goal = PodGoal::kRun;
  bool supervised = false;  // there is a place for its containers
  std::string pod_ip = {};
  std::string host_ip = {};
  std::optional<WallTime> started = {};  // when the node took it
  std::string reason = {};               // why the pod as a whole failed: "DeadlineExceeded"
  std::string message = {};
};

// The document to apply to pods/status. Conditions keep their time while their status stays.
[[nodiscard]] json::object report_pod(const PodObject& pod, const PodSpec& spec,
                                      const std::vector<ContainerState>& states,
                                      const PodFacts& facts, WallTime now);

// What the containers amount to: "Pending", "Running", "Succeeded", "Failed".
[[nodiscard]] std::string_view pod_phase(const PodSpec& spec,
                                         const std::vector<ContainerState>& states,
                                         const PodFacts& facts);

// "dynamod://<id>"
[[nodiscard]] std::string container_id_text(const std::string& run_id);

// The reverse for a restart of the node: what an earlier status says of a container whose
// supervisor may be gone. `name` is the container's.
[[nodiscard]] ContainerState state_from_status(const json::value& pod_status,
                                               std::string_view name);

}  // namespace dynamod::node
