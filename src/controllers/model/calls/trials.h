// Sends the calls of all models' trials (state/trial.h), and remembers the answers. Its queues are
// separate from those of kept copies, so a trial takes none of their call slots. Nothing is retried
// here: an answer triggers a reconcile, and the plan decides.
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
  // The services must outlive the object. Call stop() before destroying it.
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

  // A queued call. A run has at most one for each worker.
  struct Call {
    std::weak_ptr<Run> run = {};
    Text incarnation = {};
    worker::EnsureRequest request = {};
  };

  struct Queue {
    std::deque<Call> waiting;
    std::size_t running = 0;
  };

  // The pod's UID, and whether the calls are checks. Checks have their own queue, so that the many
  // checks during an outage do not delay updates and canaries.
  using QueueKey = std::pair<Text, bool>;

  void submit(const RunPtr& run, const TrialPlan& plan, const TrialCall& call);
  Async<> drain(QueueKey key);
  Task<> ensure(Text pod_uid, Call call);

  Services services_;
  Enqueue enqueue_;
  std::map<kube::ObjectKey, std::map<Track, RunPtr>> runs_;
  std::map<QueueKey, Queue> queues_;  // A queue exists only while it has calls.
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
