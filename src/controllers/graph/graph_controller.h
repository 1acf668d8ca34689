// DynamoGraphDeployment: renders its component deployments and what they share, keeps them so, and
// reports how they are.
#pragma once

#include "base/context.h"
#include "controllers/graph/apply/applier.h"
#include "controllers/graph/apply/past.h"
#include "controllers/graph/gateway/frontend_guard.h"
#include "controllers/graph/gateway/gateway_applier.h"
#include "controllers/graph/generations/observed_workers.h"
#include "controllers/graph/idle/idle_gauges.h"
#include "controllers/graph/status/report_graph.h"
#include "controllers/graph/status/status_writer.h"
#include "controllers/graph/status/tally.h"
#include "kube/runtime/controller.h"
#include "kube/runtime/event_recorder.h"

namespace dynamod::controllers::graph {

// What the reconcilers of this layer work with; all outlive them.
struct ReconcilerServices : Context {
  client::KubeClient& client;
  runtime::EventRecorder& events;
  Caches& caches;
  Applier& applier;
};

class GraphController final : public runtime::Reconciler {
 public:
  GraphController(ReconcilerServices services, std::string gateway_image,
                  FrontendCallers frontend_callers, kinds::ServingFacts serving_facts,
                  DemandWatch& demand)
      : services_(services),
        frontend_callers_(std::move(frontend_callers)),
        serving_facts_(std::move(serving_facts)),
        demand_(demand),
        idle_gauges_(services.metrics),
        gateways_(services.caches, services.applier,
                  PullSecrets(services.client, services.clock, services.log),
                  {.agent_image = std::move(gateway_image)}),
        statuses_(services.clock, services.client, services.caches.graphs,
                  [&applier = services.applier] { return applier.busy(); }) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  Async<runtime::Requeue> bring_about(GraphPtr graph);
  Async<> apply_all(GraphPtr graph, RenderedGraph rendered, GraphOutcome* outcome, Tally* tally);
  Async<> toggle_marks(Pods pods);
  Async<> remove_surplus(GraphPtr graph, const GraphPast* past, const GraphOutcome* outcome);
  Async<runtime::Requeue> report(GraphPtr graph, GraphOutcome outcome);
  Async<runtime::Requeue> report_and_poll(GraphPtr graph, GraphOutcome outcome);
  void record_idling(const kinds::DynamoGraphDeployment& graph, const IdlePlan& plan);
  void record(const kinds::DynamoGraphDeployment& graph, runtime::EventType type,
              std::string reason, std::string note);

  ReconcilerServices services_;
  FrontendCallers frontend_callers_;
  kinds::ServingFacts serving_facts_;
  DemandWatch& demand_;
  IdleGauges idle_gauges_;
  GatewayApplier gateways_;
  StatusWriter<kinds::DynamoGraphDeployment> statuses_;
};

}  // namespace dynamod::controllers::graph
