// The workers of one base model: its pods joined with the EndpointSlices of its Service. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controllers/model/workers/worker_queue.h"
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

// One pod that carries the label of the base model.
struct Member {
  WorkerIdentity identity;
  Text address;  // "http://10.0.1.5:9090", "" without a pod IP
  Text container_id;
  bool is_endpoint = false;  // a slice of the base model's Services names it, it is not
                             // terminating, and its base is right
  bool ready = false;
  bool terminating = false;
  std::string message;  // why it is not ready
  std::optional<std::string> prefill_group;
  std::vector<std::string> debts;  // adapter names that deleted models left on it

  friend bool operator==(const Member&, const Member&) = default;
};

// Something odd that an object's owner should hear of once.
struct MemberWarning {
  std::string pod_name;
  std::string message;

  friend auto operator<=>(const MemberWarning&, const MemberWarning&) = default;
};

struct Members {
  std::vector<Member> all;   // by pod name
  std::size_t services = 0;  // distinct Services whose slices name the base model
  std::vector<MemberWarning> warnings;
  bool has_one_batch_slot = false;  // some engine runs one adapter per batch
};

[[nodiscard]] Members join_members(const std::string& base_model, const std::vector<PodPtr>& pods,
                                   const std::vector<SlicePtr>& slices, PortOverride fixed);

// What a pod says as a worker, whatever slices say.
[[nodiscard]] WorkerIdentity identify(const kube::Pod& pod, PortOverride fixed);

// The container that serves adapters; "" until it has started.
[[nodiscard]] std::string container_id_of(const kube::Pod& pod, PortOverride fixed);

// The group in which a vLLM prefill worker is covered by a sibling; nothing for other pods
// (reference "G2 prefill fallback").
[[nodiscard]] std::optional<std::string> prefill_group(const kube::Pod& pod);

}  // namespace dynamod::controllers::model
