// An object as it is wanted, on its way from rendering to the API server.
#pragma once

#include <string>
#include <vector>

#include "base/document/json.h"
#include "kube/documents.h"
#include "kube/metadata.h"

namespace dynamod::controllers::graph {

enum class Upkeep : std::uint8_t {
  kFull,    // it always is as we render it
  kCreate,  // made when it is missing, then its user's
};

struct Wanted {
  kube::ResourceType type;
  json::object object = {};  // whole: apiVersion, kind, metadata and the rest
  Upkeep upkeep = Upkeep::kFull;
  // Who shares it, none of them its controller; empty: whoever renders it owns it alone.
  std::vector<kube::OwnerReference> shared_by = {};

  [[nodiscard]] kube::ObjectKey key() const;
  // A label that the object already has keeps its value.
  void add_labels(const kube::Labels& labels);
};

// With apiVersion, kind and metadata; the rest is for the caller to add.
[[nodiscard]] Wanted wanted_object(const kube::ResourceType& type, const kube::ObjectKey& key,
                                   const kube::Labels& labels,
                                   const kube::Labels& annotations = {});

// The kinds of Kubernetes that are made for graphs.
using kube::kDeployments;
inline constexpr kube::ResourceType kServices{"", "v1", "services", "Service"};
inline constexpr kube::ResourceType kIngresses{"networking.k8s.io", "v1", "ingresses", "Ingress"};
inline constexpr kube::ResourceType kNetworkPolicies{"networking.k8s.io", "v1", "networkpolicies",
                                                     "NetworkPolicy"};
inline constexpr kube::ResourceType kServiceAccounts{"", "v1", "serviceaccounts", "ServiceAccount"};
inline constexpr kube::ResourceType kRoles{"rbac.authorization.k8s.io", "v1", "roles", "Role"};
inline constexpr kube::ResourceType kRoleBindings{"rbac.authorization.k8s.io", "v1", "rolebindings",
                                                  "RoleBinding"};
using kube::kClaims;
using kube::kDisruptionBudgets;

// The kinds of other projects, which a cluster may lack.
inline constexpr kube::ResourceType kLeaderWorkerSets{"leaderworkerset.x-k8s.io", "v1",
                                                      "leaderworkersets", "LeaderWorkerSet"};
inline constexpr kube::ResourceType kInferencePools{"inference.networking.k8s.io", "v1",
                                                    "inferencepools", "InferencePool"};

}  // namespace dynamod::controllers::graph
