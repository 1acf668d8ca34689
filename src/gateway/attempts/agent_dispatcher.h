// Sends a request to an agent, which loads the adapter if needed and carries the request to its
// engine.
#pragma once

#include "gateway/attempts/dispatcher.h"

namespace dynamod::gateway {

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
  // For a worker whose agent does not shed load. Returns false if the request may not go there now.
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
  // Of the current call.
  std::string move_id_;  // "" unless its agent should be told of a move
  const Assignment* assignment_ = nullptr;
  SteadyTime hold_end_ = {};
  bool is_sent_ = false;
  std::optional<placement::Stage> reported_;
};

}  // namespace dynamod::gateway
