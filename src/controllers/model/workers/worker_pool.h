// All workers: polls what each holds, runs the orders of each in its own queue, and tells when
// something changed. Nothing that one worker does delays another: orders wait behind their own
// worker only, and a worker that does not answer holds none of the places that all share.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/broadcast.h"
#include "base/context.h"
#include "base/notifier.h"
#include "base/system/faults.h"
#include "base/task_group.h"
#include "controllers/model/workers/demand_reports.h"
#include "controllers/model/workers/worker_queue.h"
#include "kinds/model/dynamo_model.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

struct WorkerPoolOptions {
  std::size_t orders_per_worker = 16;  // loads of different adapters a worker is asked for at once
  std::size_t orders_in_all = 1024;    // sockets and memory of this program
  Duration list_period = std::chrono::seconds(10);
  Duration progress_period = std::chrono::seconds(2);  // while our agent there tells of progress
  double list_spread = 0.2;                            // jitter of the period
  // While more orders run, a list comes this long after the first change, and longer while the
  // workers hold much in all: reading their lists shall take a small part of the time. When none
  // runs it comes at once.
  Duration list_after_change = std::chrono::milliseconds(100);
  Duration list_per_adapter = std::chrono::microseconds(16);
  Duration load_limit =
      std::chrono::hours(1);  // how long an unanswered load may go on at the worker
  RetryTimes retry;
};

class WorkerPool {
 public:
  // All outlive the pool.
  struct Services : Context {
    Faults& faults;
    worker::WorkerClient& client;
  };

  // `names` changed on that worker; none means that its contact or its traits changed, which
  // concerns every model of its base.
  using OnChange =
      std::function<void(const WorkerIdentity& worker, const std::vector<std::string>& names)>;

  WorkerPool(Services services, WorkerPoolOptions options, OnChange on_change);

  // Copies that requests have loaded are revoked after each list if their model is gone. A gateway
  // with a stale view can load one on an agent that has started since the deletion.
  void revoke_where(std::function<bool(const std::string& model_uid)> is_gone) {
    is_gone_ = std::move(is_gone);
  }

  // `changed` is called when an agent begins or ceases to list a failure of a model, or a copy that
  // is not a kept one.
  void on_demand_change(std::function<void(const DemandChange&)> changed) {
    on_demand_change_ = std::move(changed);
  }

  [[nodiscard]] std::vector<DemandReport> demand_of(const std::string& model_uid) const {
    return demand_.find(model_uid);
  }

  [[nodiscard]] std::set<std::string> demand_on(const Text& pod_uid) const {
    return demand_.models_on(pod_uid);
  }

  // Null if the worker is not here. Valid until the next await.
  [[nodiscard]] const WorkerQueue* find(const Text& pod_uid) const;

  // Adds the worker or takes in a change of it; it is polled while it is callable.
  void set(WorkerIdentity identity);
  // The worker was there before this process: an earlier one may have sent it loads.
  void inherit(const Text& pod_uid);
  void remove(const Text& pod_uid);

  // Connections worth keeping: as many as the workers may be asked at once.
  [[nodiscard]] std::size_t connections() const {
    return workers_.size() * options_.orders_per_worker;
  }

  // Never waits. An order for a worker that is not here is dropped: the next plan does not name it.
  void submit(Operation order);
  // As WorkerQueue::cancel_load().
  bool cancel_load(const Text& pod_uid, const std::string& name);
  void show(EndpointView& view, const std::vector<std::string>& names) const;
  [[nodiscard]] WorkerContact contact_of(const Text& pod_uid) const;

  // Its last list names the adapter.
  [[nodiscard]] bool holds(const Text& pod_uid, std::string_view name) const;
  // During a rename, either of the model's names counts.
  [[nodiscard]] bool holds(const Text& pod_uid, const kinds::DynamoModel& model) const;

  [[nodiscard]] const ListedNames& listed_names() const { return listed_names_; }

  // Some worker that answers has an order for the adapter under way. Quick while many have: it
  // looks at the workers behind `pod_uid` first, so that not all askers begin with the same.
  [[nodiscard]] bool works_on(const std::string& name, const Text& pod_uid) const;

  // From now on no order is started; those that run go on.
  void close() { closed_ = true; }

  // Waits until each callable worker has answered once, or failed to; at most `limit`.
  Task<> wait_asked(Duration limit);
  // Has these workers listed soon, and waits for their answers; at most `limit`.
  Task<> refresh(std::vector<Text> pod_uids, Duration limit);
  // Waits until no order runs and lists have shown what those that ended did; at most `limit`.
  Task<> drain(Duration limit);
  // Abandons what runs (the workers finish it) and waits for the end of all coroutines.
  Task<> stop();

 private:
  struct Worker;
  using WorkerPtr = std::shared_ptr<Worker>;

  Async<> poll(WorkerPtr worker);
  Async<> list_once(WorkerPtr worker);
  void note_demand(const Worker& worker, const worker::ListOutcome& list);
  Task<> revoke_orphans(WorkerPtr worker, std::vector<worker::ResidentCopy> copies);
  Task<> diagnose(WorkerPtr worker);
  Task<std::vector<std::string>> reset_prefix_cache(WorkerPtr worker);
  Async<> run_order(WorkerPtr worker, Operation started);
  Task<worker::Outcome> carry_out(WorkerPtr worker, Operation started);
  Async<> wait_until(std::function<bool()> reached);
  Task<> wait_at_most(Duration limit, const char* what, std::function<bool()> reached);
  void pump(const WorkerPtr& worker);
  void pump_starved();
  void count_worker(Worker& worker);
  void count_resident(Worker& worker);
  void report(const Worker& worker, const Operation& order, const worker::Outcome& outcome,
              Duration took);
  [[nodiscard]] SteadyTime next_list(const Worker& worker);
  [[nodiscard]] Duration list_pause() const;

  Services services_;
  WorkerPoolOptions options_;
  OnChange on_change_;
  std::function<bool(const std::string&)> is_gone_;
  std::function<void(const DemandChange&)> on_demand_change_;
  DemandReports demand_;
  ListedNames listed_names_;
  std::map<Text, WorkerPtr> workers_;          // by pod uid
  std::deque<std::weak_ptr<Worker>> starved_;  // have orders waiting for one of the shared places
  std::size_t in_all_ = 0;                     // orders in flight on workers that answer
  std::size_t orders_running_ = 0;             // orders in flight
  bool closed_ = false;
  std::vector<CounterMetric> succeeded_;  // by kind; a lookup by labels costs more than counting
  HistogramMetric load_seconds_;
  std::size_t resident_ = 0;  // adapters in the last lists
  GaugeMetric resident_metric_;
  Broadcast progress_;  // an order or a list ended, or a worker went
  TaskGroup polls_;
  TaskGroup orders_;
};

}  // namespace dynamod::controllers::model
