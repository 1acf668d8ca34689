// Service accounts of a graph's pods, and what they may do: discovery through the API server, and
// the planner's changes of graphs.
#pragma once

#include <span>
#include <vector>

#include "controllers/graph/render/wanted.h"

namespace dynamod::controllers::graph {

// "<graph>-k8s-service-discovery" with its Role and RoleBinding.
[[nodiscard]] std::vector<Wanted> discovery_account(const std::string& ns,
                                                    const std::string& graph);

// The account "planner-serviceaccount", which all graphs with a planner share: `graphs`, which own
// it together.
[[nodiscard]] std::vector<Wanted> planner_account(const std::string& ns,
                                                  std::vector<kube::OwnerReference> graphs);

// The same for "epp-serviceaccount" and the graphs with an endpoint picker.
[[nodiscard]] std::vector<Wanted> picker_account(const std::string& ns,
                                                 const std::vector<kube::OwnerReference>& graphs);

// Says what a gateway does besides watching models and pods.
struct GatewayDuties {
  bool creates_models = false;
  bool watches_idling = false;
};

// The account of a gateway, named `key`.
[[nodiscard]] std::vector<Wanted> gateway_account(const kube::ObjectKey& key, GatewayDuties duties);

// What the accounts may do. The operator itself needs these rights to give them away.
struct AccountRule {
  std::string_view group = {};
  std::string_view resource = {};
  std::vector<std::string_view> verbs = {};
};

[[nodiscard]] std::vector<AccountRule> discovery_rules();
[[nodiscard]] std::vector<AccountRule> planner_rules();
// What an endpoint picker needs beyond discovery_rules().
[[nodiscard]] std::vector<AccountRule> pool_reader_rules();

}  // namespace dynamod::controllers::graph
