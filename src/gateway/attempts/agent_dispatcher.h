// Sends a request to an agent, which loads the adapter if needed and carries the request to its
// engine.
#pragma once

#include "gateway/attempts/dispatcher.h"

namespace dynamod::gateway {

// Each attempt gets a worker from BaseWorkers::assign(), names the wanted version in the request's
// headers, sends it through UpstreamClient, and classifies the answer (agent_answer.h). If the
// worker's agent does not shed load, the request first passes that worker's GatewayQueue, unless it
// waits for a load or does not run the model. A stream that waits in a backlog may move to a
// quicker worker before its first token, at most twice in one attempt.
class AgentDispatcher final : public Dispatcher {
 public:
  AgentDispatcher(DispatchServices& services, Exchange& exchange, TaskGroup& background)
      : Dispatcher(services, exchange, background) {}

  [[nodiscard]] Task<AttemptOrShortage> attempt(WorkerQuery query, SteadyTime hold_end) override;

 private:
  class BacklogWatch;

  // A request that waits in the gateway for its turn at a worker.
  struct Queued {
    Assignment assignment;
    ModelPtr model;
  };

  // After a wait for its turn, the request keeps its worker if that still fits.
  [[nodiscard]] std::expected<Assignment, Shortage> choose_worker(WorkerQuery query);
  // Enters the worker's GatewayQueue if needed. Returns false if the request must wait there, or is
  // refused.
  [[nodiscard]] bool takes_turn(const Assignment& assignment);
  [[nodiscard]] AttemptOrShortage wait_or_refuse(Assignment assignment);
  void on_sent() override;

  void on_interim(const http::Headers& headers) override;
  void on_stage(placement::Stage stage) override;
  void note_stage(placement::Stage stage);
  [[nodiscard]] Async<Answer> send(const Assignment& assignment, SteadyTime hold_end);
  [[nodiscard]] http::Request prepare(const Worker& worker, Duration hold) const;
  [[nodiscard]] Attempt interpret(Answer answer, SteadyTime hold_end) const;

  std::optional<Queued> queued_;
  // The remaining members describe the current call.
  std::string move_id_;  // "" unless its agent should be told of a move
  const Assignment* assignment_ = nullptr;
  SteadyTime hold_end_ = {};
  bool is_sent_ = false;
  std::optional<placement::Stage> reported_;
};

}  // namespace dynamod::gateway
