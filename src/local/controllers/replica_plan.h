// How many pods a ReplicaSet creates, which it deletes, and what its status says. Pure.
#pragma once

#include <optional>
#include <string>

#include "local/controllers/pod.h"
#include "local/controllers/workloads.h"

namespace dynamod::controllers::builtin {

// Of one step, as in Kubernetes: the next look goes on.
inline constexpr std::size_t kReplicaBurst = 500;

struct ReplicaPlan {
  std::size_t create = 0;
  Pods remove = {};
};

// `siblings` are the pods of all ReplicaSets of the same Deployment, these included: of pods that
// are equal else, one goes first that shares its node with more of them.
[[nodiscard]] ReplicaPlan plan_replicas(const ReplicaSet& set, const Pods& active,
                                        const Pods& siblings, WallTime now);

// Moves the pods that are worth least to the front.
void rank_for_removal(Pods& pods, const Pods& siblings, WallTime now);

struct ReplicaCounts {
  Pods active = {};
  std::size_t terminating = 0;
  std::optional<std::string> failure = {};  // why pods could not be created or deleted
};

[[nodiscard]] ReplicaSetStatus report_replicas(const ReplicaSet& set, const ReplicaCounts& counts,
                                               WallTime now);

// When the next pod becomes available by time alone; nothing when none waits for it.
[[nodiscard]] std::optional<Duration> until_available(const Pods& active,
                                                      std::int32_t min_ready_seconds, WallTime now);

// A pod of a template, without name: {"metadata": {"generateName": ...}, "spec": ...}.
[[nodiscard]] json::value pod_of_template(const json::value& pod_template,
                                          const kube::ResourceType& owner_type,
                                          const kube::ObjectMeta& owner);

}  // namespace dynamod::controllers::builtin
