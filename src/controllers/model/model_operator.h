// The DynamoModel operator put together: caches, worker pool, reconcilers, and who wakes whom. One
// lives for as long as this process leads; a new one starts from what the API server and the
// workers say.
#pragma once

#include <string>

#include "base/broadcast.h"
#include "base/context.h"
#include "base/system/faults.h"
#include "controllers/model/calls/frontend_counts.h"
#include "controllers/model/gate/adapter_gate.h"
#include "controllers/model/gate/served_adapters.h"
#include "controllers/model/model_controller.h"
#include "controllers/model/model_service.h"
#include "controllers/model/observer.h"
#include "controllers/model/debts.h"
#include "controllers/model/weights/weights_reconciler.h"
#include "controllers/model/workers/worker_pool.h"
#include "kinds/model/source_policy.h"

namespace dynamod::controllers::model {

struct ModelOperatorOptions {
  std::string name_space;  // "" is all of them
  ComponentWatch components = ComponentWatch::kOn;
  WorkerPoolOptions pool;
  ObserveOptions observe;
  ModelControllerOptions controller;
  kinds::CurrentSourcePolicy* source_policy = nullptr;  // outlives it; null restricts nothing
  Duration background_period = runtime::WorkQueueOptions().background_period;  // of the models
};

class ModelOperator {
 public:
  // All outlive the operator.
  struct Services : Context {
    Faults& faults;
    client::KubeClient& client;
    runtime::EventRecorder& events;
    worker::WorkerClient& workers;
    LocalCache local_cache = {};
    std::string cluster = {};  // See RetentionLog::Services.
  };

  ModelOperator(Services services, ModelOperatorOptions options);

  void start();

  // All that the API server tells has been seen once.
  [[nodiscard]] bool synced() const { return started_; }

  [[nodiscard]] std::size_t idle_connections() const { return pool_.connections(); }

  // Returns the functions through which the graph controller learns what its workers serve. They
  // must not be called after stop().
  [[nodiscard]] kinds::ServingFacts serving_facts();

  // Waits until every status says what this process has seen of the pods and heard of the workers;
  // at most `limit` for each of them.
  Async<> wait_settled(Duration limit);
  // A clean stop: starts nothing new, waits for running orders at most `limit`, writes the last
  // status.
  Task<> finish(Duration limit);
  // Ends everything at once. Always called before destruction, after finish() if that is.
  Task<> stop();

 private:
  void connect();
  Async<> begin();
  Async<> watch_contact();
  void model_changed(const ModelPtr& before, const ModelPtr& now);
  void pod_changed(const PodPtr& before, const PodPtr& now);
  void demand_changed(const DemandChange& change);
  void wake_slug(const std::string& slug, Duration delay = Duration::zero());
  void enqueue(const kube::ObjectKey& model, Priority priority);
  void served_changed(const std::string& name_space);
  void worker_changed(const WorkerIdentity& worker, const std::vector<std::string>& names);

  Services services_;
  ModelOperatorOptions options_;
  Caches caches_;
  WorkerPool pool_;
  Placer placer_;
  PolicyWatch policy_;
  Trials trials_;
  ServedAdapters served_adapters_;
  FrontendCounts frontend_counts_;
  Observer observer_;
  ModelController model_reconciler_;
  ServiceReconciler service_reconciler_;
  DebtReconciler debt_reconciler_;
  GateReconciler gate_reconciler_;
  WeightsReconciler weights_reconciler_;
  runtime::Controller models_;
  runtime::Controller model_services_;
  runtime::Controller debts_;
  runtime::Controller gates_;
  runtime::Controller weights_;
  bool started_ = false;
  bool pods_failed_ = false;  // as watch_contact() saw it last
  bool discovery_failed_ = false;
  bool decides_ = false;
  Broadcast begins_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
