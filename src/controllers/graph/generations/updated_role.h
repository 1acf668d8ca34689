// One worker component during an update, with its pods sorted into old and new ones.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "controllers/graph/generations/observed_workers.h"
#include "controllers/graph/generations/pacing.h"

namespace dynamod::controllers::graph {

struct UpdatedRole {
  kinds::Component wanted = {};
  ChildPtr workload = nullptr;
  bool has_newest_template = false;  // The workload already makes the new pods.
  // A pod is new if it was made from the newest template. No pod is in two of the lists.
  Pods old_pods = {};
  Pods new_pods = {};
  Pods stopping_pods = {};
  // An old pod is stopping although it was not released, so its ReplicaSet will make another.
  bool awaits_old_pod = false;
  std::string earlier_sets = {};  // This is the next value of kEarlierSets.

  [[nodiscard]] bool is_updating() const { return !old_pods.empty() || awaits_old_pod; }
};

struct UpdateScene {
  std::vector<UpdatedRole> roles = {};
  Coupling coupling = Coupling::kSameGeneration;
  std::optional<Pods> frontends = {};  // It is empty if the graph runs none of Dynamo's own.
  bool was_rejected = false;  // The stored status says that a frontend rejects the workers.
  WallTime now = {};
};

// Most pods do not say which template they were made from. So at each edit, the ReplicaSets that
// have pods are recorded with the hash of their template, and any other set is the newest.
[[nodiscard]] UpdatedRole sort_pods(const kinds::DynamoGraphDeployment& graph,
                                    const kinds::Component& wanted, const ObservedComponent& state,
                                    const std::string& suffix);

// Returns when the pod became ready. Pods state that in whole seconds.
[[nodiscard]] inline WallTime ready_since(const kube::Pod& pod) {
  const kube::PodCondition* ready = kube::find_condition(pod, "Ready");
  return ready == nullptr ? WallTime() : ready->last_transition_time.value_or(WallTime());
}

// Returns whether the pod is stopping and still holds its GPU. The deletion timestamp is the end of
// the grace period, and a pod on a lost node stays beyond it.
[[nodiscard]] inline bool is_draining(const kube::Pod& pod, WallTime now) {
  return !kube::ended(pod) && now < pod.metadata.deletion_timestamp.value_or(WallTime());
}

// Returns the namespace in which a worker registers with Dynamo, or "" for a plain engine.
[[nodiscard]] std::string registered_namespace(const kube::Pod& pod);

// Returns the pod's main container in the form that protocol/engines reads.
[[nodiscard]] json::object main_container_of(const kube::Pod& pod);

}  // namespace dynamod::controllers::graph
