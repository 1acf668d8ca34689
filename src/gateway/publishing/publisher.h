// Carries out the calls of trainers, on the thread that has the client of Kubernetes. It keeps only
// what is in progress: all that lasts is in the DynamoModels.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/task_group.h"
#include "gateway/publishing/agent_questions.h"
#include "gateway/publishing/expiry.h"
#include "kube/client/kube_client.h"

namespace dynamod::gateway {

// For each publisher. Calls above the rate wait, because trainers do not repeat a refused one.
inline constexpr int kCallsPerSecondMax = 20;
inline constexpr std::size_t kOpenCallsMax = 32;
// Leaves time for an answer within the 10 minutes that clients commonly wait.
inline constexpr Duration kCallLimit = std::chrono::minutes(5);

class Publisher {
 public:
  // All outlive it. stop() it after the last call, and before it is destroyed.
  Publisher(const Context& context, SharedState& shared, client::KubeClient& client,
            http::Transport& agents);

  void start();
  Task<> stop();

  // From any thread; `caller` is its executor. If the wait is cancelled, the call goes on.
  [[nodiscard]] Task<CallResult> submit(Executor caller, TrainerCall call);

 private:
  struct Submitted;

  // Of one publisher.
  struct Usage {
    std::size_t calls = 0;
    SteadyTime paid_at = SteadyTime::min();  // when the calls so far fit the rate
    std::multiset<std::string> loading = {};
  };

  Async<> serve(std::shared_ptr<Submitted> submitted);
  Task<CallResult> dispatch(const TrainerCall* call, Usage* usage);
  Task<CallResult> load(const TrainerCall* call, Usage* usage);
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
  std::map<std::string, Usage> usage_;
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
