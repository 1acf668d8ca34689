// In front of Dynamo: has the agents load an OnDemand adapter, then forwards the request unchanged
// to Dynamo's frontend, which chooses among the holders. No result counts against a worker.
#pragma once

#include "gateway/attempts/dispatcher.h"
#include "gateway/frontend/frontend_plan.h"

namespace dynamod::gateway {

// How long the frontend may take to learn of a load.
inline constexpr Duration kFrontendLagLimit = std::chrono::seconds(2);

class FrontendDispatcher final : public Dispatcher {
 public:
  FrontendDispatcher(DispatchServices& services, const Exchange& exchange, TaskGroup& background)
      : Dispatcher(services, exchange, background) {}

  [[nodiscard]] Task<AttemptOrShortage> attempt(WorkerQuery query, SteadyTime hold_end) override;

 private:
  Task<Attempt> clear_conflicts(std::vector<WorkerPtr> workers, SteadyTime hold_end);
  // Returns nothing if the worker holds the adapter.
  Task<std::optional<Attempt>> ensure(WorkerPtr worker, SteadyTime hold_end);
  Task<Attempt> send(std::vector<Assignment> holders);
  // Returns nothing if the frontend's answer goes to the client.
  [[nodiscard]] std::optional<Attempt> doubt(int status);
  [[nodiscard]] Attempt lost_call(WorkerPtr worker, const Error& error) const;
  void start_background(FrontendPlan& plan);

  std::string load_ = "hit";
  bool distrusts_holders_ = false;  // the frontend has failed since the last ensure
  bool has_doubted_error_ = false;  // since the last load
  std::optional<SteadyTime> lag_end_;
};

}  // namespace dynamod::gateway
