// The periodic work on a gateway's own fair queues: it sets their windows, lets time take effect,
// and reports their metrics. It reads a worker's gauges only while that worker is overloaded.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/context.h"
#include "base/task_group.h"
#include "gateway/queue/standby_window.h"
#include "gateway/shared_state.h"
#include "http/transport.h"

namespace dynamod::gateway {

class QueueUpkeep {
 public:
  // All outlive it.
  QueueUpkeep(const Context& context, SharedState& shared, http::Transport& agents);

  void start() { tasks_.spawn("review the queues", run()); }

  Task<> stop() { return tasks_.stop(); }

  [[nodiscard]] std::string metrics_text() const;

 private:
  // What is known of one overloaded worker.
  struct Watch {
    StandbyWindow window;
    bool is_reading = false;
    SteadyTime read_at = {};  // when the latest reading arrived
    SteadyTime next_read_at = {};
  };

  using Watches = std::map<WorkerPtr, std::shared_ptr<Watch>>;

  Async<> run();
  void review_frontend(BaseWorkers& base);
  // Adds the worker to `overloaded` if it is.
  void review_worker(const WorkerPtr& worker, BaseWorkers::WorkerState state, Watches& overloaded);
  Async<> read_gauges(WorkerPtr worker, std::shared_ptr<Watch> watch, StandbyWindow::Load load);
  Async<worker::EngineSignals> fetch_signals(WorkerPtr worker);

  const Context& context_;
  SharedState& shared_;
  http::Transport& agents_;
  Watches watches_;
  CounterMetric reordered_metric_;
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
