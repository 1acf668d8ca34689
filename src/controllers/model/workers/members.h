// The workers of one base model: its pods joined with the EndpointSlices of its Service. Pure.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "controllers/model/state/worker_view.h"
#include "kinds/worker/worker_port.h"
#include "kube/pod.h"
#include "kube/service.h"

namespace dynamod::controllers::model {

using kinds::is_agent;
using kinds::kWorkerPort;
using kinds::PortOverride;
using kinds::worker_port_of;

using PodPtr = std::shared_ptr<const kube::Pod>;
using SlicePtr = std::shared_ptr<const kube::EndpointSlice>;

// Something odd that an object's owner should hear of once.
struct MemberWarning {
  std::string pod_name;
  std::string message;

  friend auto operator<=>(const MemberWarning&, const MemberWarning&) = default;
};

struct Members {
  std::vector<WorkerView> all;  // by pod name, without their WorkerContact
  std::size_t services = 0;  // distinct Services whose slices name the base model
  std::vector<MemberWarning> warnings;  // sorted
  bool has_one_batch_slot = false;  // some engine runs one adapter per batch
  bool has_old_dynamo = false;      // see kinds::predates_holder_routing()
};

[[nodiscard]] Members join_members(const std::string& base_model, const std::vector<PodPtr>& pods,
                                   const std::vector<SlicePtr>& slices, PortOverride fixed);

// What a pod says as a worker, whatever slices say.
[[nodiscard]] WorkerIdentity identify(const kube::Pod& pod, PortOverride fixed);

// Everything that the pod alone says.
[[nodiscard]] WorkerView describe_worker(const kube::Pod& pod, PortOverride fixed);

}  // namespace dynamod::controllers::model
