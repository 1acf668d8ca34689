// The reconciler of DynamoModel: observe, plan, act, report. It only hands work to the workers'
// queues; their outcomes wake it again.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/context.h"
#include "base/system/faults.h"
#include "controllers/model/calls/trials.h"
#include "controllers/model/history_recorder.h"
#include "controllers/model/status/model_gauges.h"
#include "controllers/model/observer.h"
#include "controllers/model/planning/model_plan.h"
#include "controllers/model/status/pruned_status.h"
#include "controllers/model/status/report.h"
#include "controllers/model/status/status_pacing.h"
#include "controllers/model/workers/worker_pool.h"
#include "kube/client/kube_client.h"
#include "kube/runtime/controller.h"
#include "kube/runtime/event_recorder.h"

namespace dynamod::controllers::model {

struct ModelControllerOptions {
  PlanOptions plan;
  Duration status_period =
      std::chrono::seconds(1);  // a change waits so long for others, unless a condition changes
  StatusPacingOptions pacing;
};

class ModelController final : public runtime::Reconciler {
 public:
  // All outlive the controller.
  struct Services : Context {
    Faults& faults;
    client::KubeClient& client;
    runtime::EventRecorder& events;
    Caches& caches;
    Observer& observer;
    Trials& trials;
    WorkerPool& pool;
    Placer& placer;
    const PolicyWatch& policy;
  };

  ModelController(Services services, ModelControllerOptions options)
      : services_(services),
        options_(options),
        pacer_(options.pacing),
        gauges_(services.metrics) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

  // Models whose last state waits for its turn to be written; reconcile() writes at once after
  // hurry().
  [[nodiscard]] const std::set<kube::ObjectKey>& unwritten() const { return unwritten_; }

  // Takes its models out of the metrics: it is about to be destroyed.
  void uncount() { gauges_.clear(); }

  void hurry() { hurried_ = true; }

 private:
  // What is remembered of an object between looks; nothing that could not be lost.
  struct Memory {
    std::string uid = {};  // whose it is
    PrunedStatus pruned = {};
    std::optional<SteadyTime> changed_at = {};  // the first change that is not written yet
    std::optional<Announced> announced = {};
    bool known_since_creation = false;  // see ModelWorld
    std::int64_t ready_generation = 0;  // the last one whose stored status was Ready
    std::size_t listed_change = 0;      // It identifies the last change that had all workers listed.
    StatusPacer::Ticket ticket = {};
  };

  ModelPtr current(const kube::ObjectKey& key);
  Task<> refresh_lists(const ModelWorld* world);
  Async<json::value> patch_metadata(ModelPtr model, json::value patch);
  Async<> write_intent(const ModelWorld* world, const ModelPlan* plan);
  [[nodiscard]] SteadyTime status_due(const kinds::DynamoModel& model, const ModelPlan& plan,
                                      const ModelReport& report, SteadyTime now);
  void status_is_current(const kinds::DynamoModel& model);
  Async<std::optional<SteadyTime>> write_status(ModelPtr model, const ModelPlan* plan,
                                                const ModelReport* report);
  Async<> let_go(const ModelWorld* world, const ModelPlan* plan);
  Async<> write_debt(ModelPtr model, Debt debt);
  [[nodiscard]] ModelWorld observe(const ModelPtr& model);
  void submit(Operation operation);
  void record(const kinds::DynamoModel& model, const ModelReport& report);

  Memory& memory_of(const kinds::DynamoModel& model);

  Services services_;
  ModelControllerOptions options_;
  StatusPacer pacer_;
  HistoryRecorder history_{
      {services_.context(), services_.faults, services_.client, services_.events}};
  bool hurried_ = false;
  std::map<kube::ObjectKey, Memory> memory_;
  std::set<kube::ObjectKey> unwritten_;
  ModelGauges gauges_;
};

}  // namespace dynamod::controllers::model
