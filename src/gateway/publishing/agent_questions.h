// Asks agents for what a trainer's call needs: the digest of its files, or the engine's settings. A
// gateway never reads a source itself. It also tells them which version a call has published.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "base/task_group.h"
#include "gateway/attempts/upstream_client.h"
#include "gateway/publishing/failures.h"
#include "protocol/placement/replacement.h"

namespace dynamod::gateway {

class AgentQuestions {
 public:
  // `shared` and `agents` must outlive the object. Call stop() before destroying it.
  AgentQuestions(const Context& context, SharedState& shared, http::Transport& agents)
      : context_(context),
        shared_(shared),
        upstream_(context.clock, agents, shared),
        tasks_(context.executor) {}

  // Returns the digest of the files at the call's URI. The workers that will probably keep the
  // version read and check the files in parallel, and their digests must agree. If one fails where
  // another succeeds, that worker is blamed and not the files. `call` must outlive the task.
  [[nodiscard]] Task<std::expected<std::string, ApiError>> digest(const TrainerCall* call,
                                                                  BasePtr base, SteadyTime end);

  // Returns any worker's answer to placement::kEngineSettingsPath. It retries until the hold limit.
  [[nodiscard]] Task<CallResult> settings(BasePtr base);

  // Makes all workers refuse new requests for the model's earlier versions. It waits only a few
  // seconds for a worker that hangs.
  [[nodiscard]] Task<> announce(BasePtr base, placement::Replacement replacement);

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Announcement;
  struct Reading;
  struct Round;

  // Returns the digest on which the workers agree, if any, and one of their failures. A failure
  // that blames the caller is preferred. Different digests are the failure SourceChanged.
  [[nodiscard]] static Reading combine(const std::vector<Reading>& readings);
  // Pauses a call. Without a usable worker it counts as demand, so that an autoscaler starts one.
  Task<> await_worker(BasePtr base, bool is_first);
  Task<std::vector<Reading>> read_on(std::vector<BaseWorkers::Keeper> keepers,
                                     const TrainerCall* call, Duration limit);
  Async<> read(std::shared_ptr<Round> round, WorkerPtr worker, Duration limit);
  Async<> announce_to(std::shared_ptr<Announcement> announcement, WorkerPtr worker);

  Context context_;
  SharedState& shared_;
  UpstreamClient upstream_;
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
