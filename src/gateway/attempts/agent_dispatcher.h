// Sends a request to an agent, which loads the adapter if needed and carries the request to its
// engine.
#pragma once

#include <vector>

#include "gateway/attempts/dispatcher.h"
#include "gateway/attempts/move_watch.h"
#include "http/server/watchdog.h"

namespace dynamod::gateway {

// Each attempt gets a worker from BaseWorkers::assign(), names the wanted version in the request's
// headers, sends it through UpstreamClient, and classifies the answer (agent_answer.h). If the
// worker's agent does not shed load, the request first passes that worker's GatewayQueue, unless it
// waits for a load or does not run the model. A request that waits at its agent may move to
// other workers within one attempt (move_watch.h), unless its worker stores its previous response.
//
// The first attempt may be a detour (choice.h). That gets a short hold, and if its load fails or is
// slow, the request goes to a loaded copy as if nothing had happened.
//
// If an agent has no memory for a request, the gateway keeps it. Such requests pass
// BaseWorkers::memory_queue(), so that only a few are offered to the agents at a time.
class AgentDispatcher final : public Dispatcher {
 public:
  AgentDispatcher(DispatchServices& services, Exchange& exchange, TaskGroup& background)
      : Dispatcher(services, exchange, background), memory_timer_(services.clock) {}

  [[nodiscard]] Task<AttemptOrShortage> attempt(WorkerQuery query, SteadyTime hold_end) override;

 private:
  // The outcome of one call. With `move`, the request goes there next, and has no answer yet.
  struct Sent {
    Result<Answer> answer = Answer();
    std::optional<Assignment> move = std::nullopt;
  };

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
  // Returns false if the request must wait in the queue for memory first.
  [[nodiscard]] bool may_ask_for_memory();
  void end_memory_wait();
  // `assignment` and `query` must outlive the call.
  [[nodiscard]] Task<Sent> send_watched(Assignment* assignment, const WorkerQuery* query,
                                        SteadyTime hold_end);
  [[nodiscard]] Async<Answer> send(const Assignment& assignment, SteadyTime hold_end,
                                   std::string_view id_header, std::string id);
  // Turns a failure that is only a wait, a planned stop or the end of a detour into a refusal that
  // costs no hold.
  void excuse(Attempt& attempt, bool was_detour, Duration took);
  [[nodiscard]] http::Request prepare(const Worker& worker, Duration hold) const;
  [[nodiscard]] Attempt interpret(Answer answer) const;

  std::optional<Queued> queued_;
  std::vector<WorkerPtr> left_;    // The request has moved away from these workers.
  std::vector<WorkerPtr> failed_;  // These have refused or failed it, so it does not move to them.
  bool is_first_attempt_ = true;
  bool awaits_memory_ = false;  // An agent has had no memory for it, and none has read it since.
  http::Watchdog memory_timer_;
  // The remaining members describe the current call.
  QueueWatch* watch_ = nullptr;
  const Assignment* assignment_ = nullptr;
  SteadyTime hold_end_ = {};
  bool is_sent_ = false;
  std::optional<placement::Stage> reported_;
};

}  // namespace dynamod::gateway
