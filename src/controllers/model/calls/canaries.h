// Runs the canaries of all models: observes each, plans, hands the calls to a queue for each
// worker, and reports. Nothing is retried here; an answer wakes the model, and its plan decides.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/planning/canary_plan.h"
#include "controllers/model/observe.h"
#include "controllers/model/status/report.h"

namespace dynamod::controllers::model {

class Canaries {
 public:
  // All outlive the object. stop() it before it is destroyed.
  struct Services : Context {
    Observer& observer;
    const WorkerPool& pool;
    const PolicyWatch& policy;
    worker::WorkerClient& client;
  };

  using Enqueue = std::function<void(const kube::ObjectKey& model)>;

  Canaries(Services services, Enqueue enqueue);

  // Completes `report`, which is that of the stable version. Never waits.
  void reconcile(const ModelWorld& world, ModelReport& report);

  // Drops the model's queued calls. The agents finish the loads that have begun.
  void forget(const kube::ObjectKey& model) { runs_.erase(model); }

  Task<> stop() { return tasks_.stop(); }

 private:
  // One source of one model under one set of terms.
  struct Run {
    kube::ObjectKey model = {};
    std::string uid = {};
    std::string uri = {};
    lora::SourceTerms terms = {};
    std::int64_t generation = 0;  // of the model, at the last reconcile
    std::string request = {};     // the last dynamod.dev/reconcile; see SourceView
    CanaryProgress progress = {};
  };

  using RunPtr = std::shared_ptr<Run>;

  // A run has at most one resolve, and one ensure for each worker and revision.
  struct Call {
    std::weak_ptr<Run> run = {};
    WorkerIdentity worker = {};
    std::string worker_id = {};
    lora::SourceTerms terms = {};                      // of a resolve
    std::optional<worker::EnsureRequest> ensure = {};  // absent for a resolve
  };

  struct Queue {
    std::deque<Call> waiting;
    std::size_t running = 0;
  };

  // Returns the members in the order of canary.workers. They are valid until the next await.
  std::vector<const Member*> observe_workers(const ModelWorld& world, CanaryWorld& canary);
  RunPtr current_run(const CanaryWorld& canary);
  void start_calls(const RunPtr& run, const CanaryWorld& canary, const CanaryPlan& plan,
                   const std::vector<const Member*>& members);
  void submit(Call call);
  Async<> drain(Text pod_uid);
  Task<> resolve(RunPtr run, Call call);
  Task<> ensure(RunPtr run, Call call);
  void log_failure(const Run& run, const Call& call, const Failure& failure);

  Services services_;
  Enqueue enqueue_;
  std::map<kube::ObjectKey, RunPtr> runs_;
  std::map<Text, Queue> queues_;  // by pod UID; only those with calls
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
