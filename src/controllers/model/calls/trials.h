// Runs the trials of all models: remembers their answers, and queues their calls for each worker.
// Nothing is retried here; an answer wakes the model, and its plan decides.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/state/trial.h"
#include "controllers/model/workers/worker_pool.h"

namespace dynamod::controllers::model {

class Trials {
 public:
  // All outlive the object. stop() it before it is destroyed.
  struct Services : Context {
    const WorkerPool& pool;
    worker::WorkerClient& client;
  };

  using Enqueue = std::function<void(const kube::ObjectKey& model)>;

  Trials(Services services, Enqueue enqueue);

  [[nodiscard]] std::map<Track, TrialProgress> find(const kinds::DynamoModel& model) const;

  // Starts the planned calls, and ends the model's other trials. Never waits.
  void apply(const kinds::DynamoModel& model, const std::vector<TrialPlan>& plans);

  // Drops the model's queued calls. The agents finish the loads that have begun.
  void forget(const kube::ObjectKey& model) { runs_.erase(model); }

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Run {
    kube::ObjectKey model = {};
    std::string uid = {};
    Track track = Track::kWanted;
    TrialProgress progress = {};
  };

  using RunPtr = std::shared_ptr<Run>;

  // A run has at most one for each worker.
  struct Call {
    std::weak_ptr<Run> run = {};
    Text incarnation = {};
    worker::EnsureRequest request = {};
  };

  struct Queue {
    std::deque<Call> waiting;
    std::size_t running = 0;
  };

  // A pod's UID, and whether the calls are checks: those of an outage must not delay a release.
  using QueueKey = std::pair<Text, bool>;

  void submit(const RunPtr& run, const TrialPlan& plan, const TrialCall& call);
  Async<> drain(QueueKey key);
  Task<> ensure(Text pod_uid, Call call);

  Services services_;
  Enqueue enqueue_;
  std::map<kube::ObjectKey, std::map<Track, RunPtr>> runs_;
  std::map<QueueKey, Queue> queues_;  // only those with calls
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
