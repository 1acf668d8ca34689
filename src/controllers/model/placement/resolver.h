// Asks one agent for the revision of each OnDemand model's source. Calls are queued for each fleet
// and spread over its agents. Nothing is retried here: the model's next plan submits it again.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/placement/placement_view.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

class Resolver {
 public:
  // Called when a model's resolution has changed.
  using OnChange = std::function<void(const kube::ObjectKey& model)>;

  // `client` and the context's services outlive the resolver. stop() it before it is destroyed.
  Resolver(const Context& context, worker::WorkerClient& client, OnChange on_change);

  // The agents that can be asked now. Calls wait while there is none.
  void set_agents(const std::string& fleet, const std::vector<Url>& agents);

  void forget_fleet(const std::string& fleet) { fleets_.erase(fleet); }

  // Of the source in the model's spec. An empty one if that has not been submitted.
  [[nodiscard]] Resolution find(const kinds::DynamoModel& model) const;
  // Never waits. It replaces the model's earlier source, whose result is then ignored.
  void submit(const std::string& fleet, const kinds::DynamoModel& model);

  void forget(const kube::ObjectKey& model) { jobs_.erase(model); }

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Job {
    kube::ObjectKey model;
    std::string uid;
    std::string uri;
    Resolution resolution;
    unsigned failures = 0;
  };

  struct Agent {
    Url address;
    std::size_t calls = 0;
  };

  struct Queue {
    std::deque<std::weak_ptr<Job>> waiting;
    std::vector<std::shared_ptr<Agent>> agents;
    std::size_t next_agent = 0;
    std::size_t calls = 0;
  };

  using QueuePtr = std::shared_ptr<Queue>;

  QueuePtr queue_of(const std::string& fleet);
  void start_calls(const QueuePtr& queue);
  Async<> call(QueuePtr queue, std::shared_ptr<Agent> agent, std::shared_ptr<Job> job);
  void record_failure(Job& job, const worker::Outcome& outcome);

  Context context_;
  worker::WorkerClient& client_;
  OnChange on_change_;
  std::map<std::string, QueuePtr> fleets_;
  std::map<kube::ObjectKey, std::shared_ptr<Job>> jobs_;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
