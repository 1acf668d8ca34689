// The ReplicaSets of a Deployment while a plan resizes them. Part of rollout.h.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "local/controllers/rollout.h"

namespace dynamod::controllers::builtin {

inline constexpr const char* kRevisionHistory = "deployment.kubernetes.io/revision-history";
inline constexpr const char* kDesiredReplicas = "deployment.kubernetes.io/desired-replicas";
inline constexpr const char* kMaxReplicas = "deployment.kubernetes.io/max-replicas";

// A ReplicaSet as the plan wants it.
struct SizedSet {
  ReplicaSetPtr set;  // as it is; without uid: to be created
  std::int32_t replicas = 0;
  std::int32_t min_ready_seconds = 0;
  kube::Labels annotations = {};

  [[nodiscard]] bool is_new() const { return set->metadata.uid.empty(); }

  [[nodiscard]] std::int32_t available() const { return set->status.available_replicas; }
};

using SizedSets = std::vector<SizedSet*>;

// Of what the plan wants, not of what runs.
[[nodiscard]] std::int32_t total_replicas(const SizedSets& sets);
[[nodiscard]] std::int32_t total_available(const SizedSets& sets);
[[nodiscard]] SizedSets active(const SizedSets& sets);  // those with replicas

// Older first; by name when they are of the same second.
void sort_by_age(SizedSets& sets);

// By a number of each; those of the same number keep their order.
void sort_by(SizedSets& sets, const std::function<std::int64_t(const SizedSet&)>& number);

[[nodiscard]] std::int64_t revision_of(const SizedSet& set);
// Copies the Deployment's annotations and gives the set the next revision, if its own is lower.
void annotate(SizedSet& set, const Deployment& deployment, std::int64_t revision);

// How `difference` replicas are shared out when a Deployment is scaled while several of its sets
// run: in proportion to their sizes. Resizes through `resize(set, replicas)`.
struct Share {
  SizedSet* set;
  std::int32_t replicas;
};

[[nodiscard]] std::vector<Share> share_out(const Deployment& deployment, SizedSets sets,
                                           std::int32_t surge);

}  // namespace dynamod::controllers::builtin
