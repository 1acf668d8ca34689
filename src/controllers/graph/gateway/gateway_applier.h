// Creates, updates and deletes the objects of a graph's gateway.
//
// The graph owns the Deployment and the Service. The Deployment owns the ServiceAccount, Role and
// RoleBinding, so the garbage collector deletes those and the operator needs no permission to.
#pragma once

#include <optional>
#include <utility>

#include "controllers/graph/apply/applier.h"
#include "controllers/graph/gateway/gateway_plan.h"
#include "controllers/graph/render/pull_secrets.h"
#include "controllers/graph/status/report_graph.h"
#include "controllers/graph/status/tally.h"

namespace dynamod::controllers::graph {

// The graph to reconcile when an object of this name changes, or one that it owns. Empty if no
// gateway can have the name.
[[nodiscard]] std::optional<kube::ObjectKey> graph_of_gateway(const kube::ObjectKey& gateway);

class GatewayApplier {
 public:
  // `caches` and `applier` outlive it.
  GatewayApplier(Caches& caches, Applier& applier, PullSecrets pull_secrets, RenderOptions options)
      : caches_(caches),
        applier_(applier),
        pull_secrets_(std::move(pull_secrets)),
        options_(std::move(options)) {}

  // Failed writes are counted in `tally`. Returns an error only when the operator is stopping.
  [[nodiscard]] Async<GatewayState> ensure(GraphPtr graph, GatewayPlan plan, Tally* tally);

  // Deletes the gateway, if the graph has one.
  [[nodiscard]] Async<> remove(GraphPtr graph);

 private:
  Caches& caches_;
  Applier& applier_;
  PullSecrets pull_secrets_;
  RenderOptions options_;
};

}  // namespace dynamod::controllers::graph
