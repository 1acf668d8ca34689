// Resolves sources: it asks one agent for the revision or the digest of a model's files, so that
// all workers then load the same content. Calls are queued for each fleet (the workers of one base
// model), in the lanes of call_queue.h, and spread over its agents. A failure is recorded with a
// retry time; the planner submits the retry.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/context.h"
#include "base/interruptible.h"
#include "base/task_group.h"
#include "controllers/model/calls/call_queue.h"
#include "controllers/model/state/source_view.h"
#include "controllers/model/state/worker_view.h"

namespace dynamod::controllers::model {

class Resolver {
 public:
  // Called when a model's resolution has changed.
  using OnChange = std::function<void(const kube::ObjectKey& model)>;

  // `client` and the context's services outlive the resolver. stop() it before it is destroyed.
  Resolver(const Context& context, worker::WorkerClient& client, OnChange on_change);

  // Sets the fleet's agents. Calls stay queued while there is none, and calls on an agent that has
  // stopped answering move to another.
  void set_workers(const std::string& fleet, const std::vector<WorkerView>& workers);
  [[nodiscard]] bool has_agent(const std::string& fleet) const;

  // Whether a call is queued or in flight.
  [[nodiscard]] bool is_busy(const std::string& fleet) const;

  void forget_fleet(const std::string& fleet) { fleets_.erase(fleet); }

  // Returns the resolution of `version` on this track, which is empty if none was submitted. One
  // for another version is discarded.
  [[nodiscard]] Resolution find(const kinds::DynamoModel& model, Track track,
                                const ModelVersion& version);

  // Queues a resolve and returns at once. It replaces one for another version on the same track,
  // whose result is then ignored.
  void submit(const std::string& fleet, const kinds::DynamoModel& model, const ResolveCall& call);

  // Replaces the files that were found on this track with the cause for which they cannot be used.
  void refuse(const kube::ObjectKey& model, Track track, const Failure& failure);

  // Drops the model's results and queued calls, except on the tracks in `kept`.
  void forget(const kube::ObjectKey& model, std::span<const Track> kept = {});

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Job {
    kube::ObjectKey model;
    std::string uid;
    ResolveCall call;  // its `caches` are those that are still to be asked
    Resolution resolution = {};
    unsigned failures = 0;
  };

  struct Agent {
    Url address;
    std::size_t calls = 0;
    std::set<std::shared_ptr<Interruption>> running = {};
  };

  struct Queue {
    CallQueue<std::weak_ptr<Job>> calls;
    std::vector<std::shared_ptr<Agent>> agents;
    std::size_t next_agent = 0;

    void drop_forgotten_jobs();
  };

  using QueuePtr = std::shared_ptr<Queue>;

  QueuePtr queue_of(const std::string& fleet);
  [[nodiscard]] std::shared_ptr<Job> find_job(const kinds::DynamoModel& model, Track track,
                                              const ModelVersion& version);
  std::shared_ptr<Job> add_job(const kinds::DynamoModel& model, Track track,
                               const ModelVersion& version);
  [[nodiscard]] static std::optional<std::size_t> choose_agent(const Queue& queue, const Job& job,
                                                               std::size_t lane_calls);
  void record_success(Job& job, worker::ResolveOutcome outcome);
  void start_calls(const QueuePtr& queue);
  Async<> call(QueuePtr queue, CallLane lane, std::shared_ptr<Agent> agent,
               std::shared_ptr<Job> job);
  Async<worker::ResolveOutcome> ask(worker::WorkerAddress address, std::string uri,
                                    lora::SourceTerms terms, worker::ResolveHints hints);
  void record_failure(Job& job, const worker::Outcome& outcome);

  Context context_;
  worker::WorkerClient& client_;
  OnChange on_change_;
  std::map<std::string, QueuePtr> fleets_;
  std::map<std::pair<kube::ObjectKey, Track>, std::shared_ptr<Job>> jobs_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
