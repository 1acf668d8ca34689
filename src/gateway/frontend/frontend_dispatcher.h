// Sends a request to Dynamo's frontend, which chooses the worker and bypasses the agents. The
// frontend knows adapters only by name, and learns of loads and evictions late.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "gateway/attempts/dispatcher.h"
#include "gateway/frontend/frontend_answer.h"
#include "gateway/frontend/frontend_plan.h"
#include "gateway/frontend/frontend_retry.h"

namespace dynamod::gateway {

// Each attempt makes a plan (frontend_plan.h), has the agents load the adapter if needed, passes
// the base model's GatewayQueue, and sends the request under a name that the frontend knows. The
// request is held while the frontend cannot serve it. A failure counts against a worker only if
// the request was pinned to it. frontend_retry.h decides what follows each answer.
class FrontendDispatcher final : public Dispatcher {
 public:
  FrontendDispatcher(DispatchServices& services, Exchange& exchange, TaskGroup& background)
      : Dispatcher(services, exchange, background) {}

  [[nodiscard]] Task<AttemptOrShortage> attempt(WorkerQuery query, SteadyTime hold_end) override;

 private:
  void on_sent() override;

  Task<AttemptOrShortage> attempt_once(WorkerQuery query, SteadyTime hold_end);
  [[nodiscard]] FrontendQuery plan_query(const WorkerQuery& query) const;
  // Enters the fair queue once. Returns false if the request must wait there.
  [[nodiscard]] bool takes_turn(const FrontendFleet& fleet);
  Task<Attempt> clear_conflicts(std::vector<WorkerPtr> workers, SteadyTime hold_end);
  // Has the worker's agent load the target. Returns the digest of its copy, which may be "".
  Task<std::expected<std::string, Attempt>> ensure(WorkerPtr worker, SteadyTime hold_end);
  Task<Attempt> send(FrontendPlan plan);
  [[nodiscard]] std::string name_at_frontend(const FrontendPlan& plan) const;
  [[nodiscard]] std::vector<std::string> base_names() const;
  [[nodiscard]] http::Request prepare(const FrontendPlan& plan, const std::string& name) const;
  [[nodiscard]] FrontendAnswer describe(const Answer& answer, const FrontendPlan& plan,
                                        Duration took) const;
  // `before` is the result of holding_instances() from before the request was sent.
  [[nodiscard]] bool came_from_holders(const Answer& answer,
                                       std::map<std::uint64_t, bool> before) const;
  [[nodiscard]] Attempt carry_out(FrontendStep step, const FrontendAnswer& seen, Answer answer,
                                  FrontendPlan plan);
  [[nodiscard]] Attempt note_break(Answer answer, FrontendPlan plan);
  [[nodiscard]] Attempt accept(Answer answer, FrontendPlan plan);
  // Returns the index of the first of base_names() that the frontend lists, or nothing if it lists
  // none. Without a readable list, it returns the index that is in use.
  Task<std::optional<std::size_t>> find_listed_name();
  [[nodiscard]] Attempt lost_call(WorkerPtr worker, const Error& error) const;
  void start_background(FrontendPlan& plan);

  // A queued request keeps counting towards its holders' load, so that a hot adapter gains copies.
  std::optional<std::vector<Assignment>> queued_holders_;
  std::string load_ = "hit";
  FrontendMemory memory_;
  bool has_failed_load_ = false;
  bool may_lag_ = false;              // the frontend may not know the name yet
  std::vector<Assignment> unjudged_;  // Holds the workers of the pinned attempts that failed.
};

}  // namespace dynamod::gateway
