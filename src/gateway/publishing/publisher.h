// Carries out trainers' calls, on the thread that owns the Kubernetes client. For a load, it checks
// the name and the publisher's limits, gets the files' digest from agents (agent_questions.h), and
// then writes a DynamoModel (publication.h). Before it answers, it has the agents refuse the name's
// earlier versions. All lasting state is in the DynamoModels, so any gateway replica can take the
// next call.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/task_group.h"
#include "gateway/publishing/agent_questions.h"
#include "gateway/publishing/cache_check.h"
#include "gateway/publishing/expiry.h"
#include "kube/client/kube_client.h"

namespace dynamod::gateway {

// Both limits apply to each publisher. Calls above the rate wait, because trainers do not repeat a
// refused one. Calls beyond kOpenCallsMax get 429.
inline constexpr int kCallsPerSecondMax = 20;
inline constexpr std::size_t kOpenCallsMax = 32;
// Leaves time for an answer within the 10 minutes that clients commonly wait.
inline constexpr Duration kCallLimit = std::chrono::minutes(5);

class Publisher {
 public:
  // `shared`, `client` and `agents` must outlive the object. Call stop() after the last call,
  // before destroying it.
  Publisher(const Context& context, SharedState& shared, client::KubeClient& client,
            http::Transport& agents);

  void start();
  Task<> stop();

  // Runs the call and returns its result. Any thread may call it, with its own executor as
  // `caller`. If the wait is cancelled, the call continues, so it is not left half done.
  [[nodiscard]] Task<CallResult> submit(Executor caller, TrainerCall call);

 private:
  struct Submitted;

  // Tracks what one publisher has used of its limits.
  struct Usage {
    std::size_t calls = 0;
    SteadyTime paid_at = SteadyTime::min();  // The next call gets its turn after this time.
    // The names that are being loaded. They already count towards the limit on models.
    std::multiset<std::string> loading = {};
  };

  Async<> serve(std::shared_ptr<Submitted> submitted);
  Task<CallResult> dispatch(const TrainerCall* call, Usage* usage);
  Task<CallResult> load(const TrainerCall* call, Usage* usage);
  Task<CallResult> publish(const TrainerCall* call, BasePtr base);
  Task<CallResult> describe(const TrainerCall* call);
  [[nodiscard]] std::expected<BasePtr, ApiError> choose_base(const TrainerCall& call) const;
  [[nodiscard]] std::expected<void, ApiError> check_room(const TrainerCall& call,
                                                         const Usage& usage) const;
  void report(const TrainerCall& call, const CallResult& result, Duration took);

  Context context_;
  SharedState& shared_;
  client::KubeClient& client_;
  http::Transport& transport_;
  Expiry expiry_;
  AgentQuestions agents_;
  CacheCheck cache_check_;
  std::map<std::string, Usage> usage_;
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
