// What a trainer's call asks of agents: the digest of its files, and the engine's settings. A
// gateway never reads a source itself.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "base/task_group.h"
#include "gateway/attempts/upstream_client.h"
#include "gateway/publishing/failures.h"

namespace dynamod::gateway {

class AgentQuestions {
 public:
  // All outlive it. stop() it before it is destroyed.
  AgentQuestions(const Context& context, SharedState& shared, http::Transport& agents)
      : context_(context),
        shared_(shared),
        upstream_(context.clock, agents, shared),
        tasks_(context.executor) {}

  // The workers that will probably keep the version read and check its files side by side, and
  // must agree. One that fails where another succeeds is at fault itself. `call` outlives the task.
  [[nodiscard]] Task<std::expected<std::string, ApiError>> digest(const TrainerCall* call,
                                                                  BasePtr base, SteadyTime end);

  // The answer of placement::kEngineSettingsPath, from any worker.
  [[nodiscard]] Task<CallResult> settings(BasePtr base);

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Reading;
  struct Round;

  // Returns the digest on which the workers agree, if any, and the failure that says the most.
  [[nodiscard]] static Reading combine(const std::vector<Reading>& readings);
  // Pauses a call. Without a usable worker it counts as demand, so that an autoscaler starts one.
  Task<> await_worker(BasePtr base, bool is_first);
  Task<std::vector<Reading>> read_on(std::vector<BaseWorkers::Keeper> keepers,
                                     const TrainerCall* call, Duration limit);
  Async<> read(std::shared_ptr<Round> round, WorkerPtr worker, Duration limit);

  Context context_;
  SharedState& shared_;
  UpstreamClient upstream_;
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
