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

  void on_sent() override;

  void on_interim(const http::Headers& headers) override;
  void on_stage(placement::Stage stage) override;
  void note_stage(placement::Stage stage);
  [[nodiscard]] Async<Answer> send(const Assignment& assignment, SteadyTime hold_end);
  [[nodiscard]] http::Request prepare(const Worker& worker, Duration hold) const;
  [[nodiscard]] Attempt interpret(Answer answer, SteadyTime hold_end) const;

  // Of the current call.
  const Assignment* assignment_ = nullptr;
  SteadyTime hold_end_ = {};
  bool is_sent_ = false;
  std::optional<placement::Stage> reported_;
};

}  // namespace dynamod::gateway
