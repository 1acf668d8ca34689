// In front of Dynamo: has the agents load an OnDemand adapter, passes the fair queue, and forwards
// the request to Dynamo's frontend, which chooses among the holders of the name. While a worker is
// in doubt, the request is pinned if the frontend allows that. Only then does it count against one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/attempts/dispatcher.h"
#include "gateway/frontend/frontend_answer.h"
#include "gateway/frontend/frontend_plan.h"

namespace dynamod::gateway {

class FrontendDispatcher final : public Dispatcher {
 public:
  FrontendDispatcher(DispatchServices& services, Exchange& exchange, TaskGroup& background)
      : Dispatcher(services, exchange, background) {}

  [[nodiscard]] Task<AttemptOrShortage> attempt(WorkerQuery query, SteadyTime hold_end) override;

 private:
  void on_sent() override;

  [[nodiscard]] FrontendQuery plan_query(const WorkerQuery& query) const;
  // Enters the fair queue once. Returns false if the request must wait there.
  [[nodiscard]] bool takes_turn(const FrontendFleet& fleet);
  Task<Attempt> clear_conflicts(std::vector<WorkerPtr> workers, SteadyTime hold_end);
  // Returns the digest of the worker's copy, which may be "".
  Task<std::expected<std::string, Attempt>> ensure(WorkerPtr worker, SteadyTime hold_end);
  Task<Attempt> send(FrontendPlan plan);
  [[nodiscard]] http::Request prepare(const FrontendPlan& plan) const;
  [[nodiscard]] Attempt accept(Answer answer, FrontendPlan plan);
  // Returns nothing if the frontend's answer goes to the client.
  [[nodiscard]] std::optional<Attempt> wait_for_frontend(const FrontendAnswer& answer);
  [[nodiscard]] Attempt try_again(int status);
  [[nodiscard]] Attempt lost_call(WorkerPtr worker, const Error& error) const;
  void start_background(FrontendPlan& plan);

  // While the request is queued, so that a hot adapter gains copies.
  std::optional<std::vector<Assignment>> queued_holders_;
  std::string load_ = "hit";
  bool distrusts_holders_ = false;  // the frontend has failed since the last ensure
  bool avoids_pins_ = false;        // the frontend did not take the last one
  bool was_doubtful_ = false;       // since the last load
  bool may_lag_ = false;            // the frontend may not know the name yet
  unsigned breaks_ = 0;
  std::optional<SteadyTime> lag_start_;
  std::vector<Assignment> unjudged_;  // of the pinned attempts that failed
};

}  // namespace dynamod::gateway
