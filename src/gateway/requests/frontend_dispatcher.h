// In front of Dynamo: has the agents load an OnDemand adapter, then forwards the request unchanged
// to Dynamo's frontend, which chooses among the holders.
#pragma once

#include "base/task_group.h"
#include "gateway/requests/attempts.h"

namespace dynamod::gateway {

// How long the frontend may take to learn of a load.
inline constexpr Duration kFrontendLagLimit = std::chrono::seconds(2);

class FrontendDispatcher final : public Dispatcher {
 public:
  explicit FrontendDispatcher(DispatchServices services)
      : services_(std::move(services)), tasks_(services_.executor) {}

  [[nodiscard]] Task<Answer> dispatch(const Inference* request, Target target) override;

  Task<> stop() override { return tasks_.stop(); }

 private:
  struct Progress;

  // These return true if the request can go on, and otherwise note why in `progress`, which
  // outlives the call.
  Task<bool> prepare(Progress* progress);
  Task<bool> ensure(Progress* progress, WorkerPtr worker);
  [[nodiscard]] bool is_final(Progress& progress, int status);

  void start_background(const Target& target, FrontendPlan& plan);
  Async<> add_copy(Target target, Assignment assignment);
  Async<> report_use(Target target, WorkerPtr worker);

  DispatchServices services_;
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
