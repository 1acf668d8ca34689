// The operator of graphs put together: caches, reconcilers, and who wakes whom. One lives for as
// long as this process leads. A cluster without the kinds is no error: it waits until they are
// there.
#pragma once

#include <string>

#include "base/context.h"
#include "base/system/faults.h"
#include "controllers/graph/adapter_controller.h"
#include "controllers/graph/component_controller.h"
#include "controllers/graph/graph_controller.h"
#include "controllers/graph/status/managed_pods.h"

namespace dynamod::controllers::graph {

struct GraphOperatorOptions {
  std::string name_space = {};  // "" is all of them
  InfrastructureEnv infrastructure = {};
  FrontendIngress ingress = {};
  FrontendCallers frontend_callers = {};
  std::string agent_image = {};
  AgentAuthOptions agent_auth = {};
  bool has_ipv6_pods = false;
  kinds::ServingFacts serving_facts = {};
};

class GraphOperator {
 public:
  // All outlive the operator.
  struct Services : Context {
    Faults& faults;
    client::KubeClient& client;
    runtime::EventRecorder& events;
    http::Transport& gateways;
  };

  GraphOperator(Services services, GraphOperatorOptions options);

  void start();

  // Everything was seen once, or the cluster does not have the kinds.
  [[nodiscard]] bool ready() const { return started_ || !has_kinds(); }

  // Waits until every status says what this process has seen of the Deployments; at most `limit`
  // for each controller.
  Async<> wait_settled(Duration limit);
  // Lets the reconciles that run end, at most `limit`.
  Task<> finish(Duration limit);
  // Ends everything at once. Always called before destruction.
  Task<> stop();

 private:
  void connect();
  Async<> begin();
  Async<> watch_if_installed(kube::ResourceType extension);
  [[nodiscard]] bool has_kinds() const;
  void graph_changed(const GraphPtr& before, const GraphPtr& now);
  void component_changed(const ComponentPtr& before, const ComponentPtr& now);
  void adapter_changed(const AdapterPtr& before, const AdapterPtr& now);
  void child_changed(const kube::ResourceType& type, const ChildPtr& before, const ChildPtr& now);
  void wake_owners(const kube::ObjectMeta& meta);

  Services services_;
  Caches caches_;
  Applier applier_;
  DemandWatch demand_;
  GraphController graph_reconciler_;
  ComponentController component_reconciler_;
  AdapterController adapter_reconciler_;
  runtime::Controller graphs_;
  runtime::Controller components_;
  runtime::Controller adapters_;
  bool started_ = false;
  Broadcast contact_changed_;
  ManagedPods managed_pods_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::graph
