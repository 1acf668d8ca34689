// The handles that a request holds outside the base model's lock: a Worker, and the Assignment
// through which an attempt reports its result to the fleet.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "gateway/queue/gateway_queue.h"
#include "gateway/routing/worker_route.h"
#include "gateway/workers/worker_pod.h"

namespace dynamod::gateway {

class BaseWorkers;

struct Worker {
  WorkerPod pod;  // It is a snapshot from when the worker was added.
  WorkerId id = 0;
  std::string response_tag;  // Every gateway derives the same tag.
  // After this time, requests stop waiting for the worker. Its agent's updates postpone it.
  std::atomic<SteadyTime> lost_at = SteadyTime();
  std::atomic<bool> judges_progress = false;  // see placement::kCanJudgeProgress
  std::atomic<bool> refuses_token = false;    // its agent does, so it gets no requests
  std::atomic<bool> sheds_load = false;       // see placement::kCanShedLoad
  std::atomic<bool> can_recall = false;       // See placement::kCanRecall.
  std::atomic<bool> is_terminating = false;   // Its pod is being deleted.
  // Unless the agent sheds load, its requests pass this queue. Those through Dynamo's frontend do
  // not.
  std::shared_ptr<GatewayQueue> queue = std::make_shared<GatewayQueue>(GatewayQueue::Peer::kWorker);
  // What the agent of a Dynamo worker has last reported.
  std::atomic<bool> has_versioned_names = false;
  std::atomic<bool> takes_shares = false;
  std::atomic<std::uint64_t> instance_id = 0;  // these two as in placement::DynamoInstance
  std::atomic<std::uint32_t> sequences = 0;
};

using WorkerPtr = std::shared_ptr<const Worker>;

// One attempt on one worker, which counts towards that worker's load until finish(). The destructor
// finishes it, and judges an open failure as kUnproven, so a cancelled request leaks no count.
// Reports take the base model's lock, so an assignment must not be destroyed under that lock.
class Assignment {
 public:
  Assignment(Assignment&& other) noexcept = default;
  Assignment& operator=(Assignment&& other) = delete;

  ~Assignment() { judge(Verdict::kUnproven); }

  [[nodiscard]] const WorkerPtr& worker() const { return worker_; }

  [[nodiscard]] bool is_loading() const { return route_.is_loading; }

  // Returns true if the attempt began without a loaded copy, even after confirm().
  [[nodiscard]] bool needed_load() const { return route_.visit.needs_load; }

  [[nodiscard]] AttemptResult result() const { return result_; }

  // Returns true if BaseWorkers::reconsider() may move the request.
  [[nodiscard]] bool is_backlog() const { return route_.is_backlog; }

  // Returns how long the request may wait for its load, if another worker has a loaded copy.
  [[nodiscard]] std::optional<Duration> detour_limit() const { return route_.detour_limit; }

  // Call the next four only before finish().
  void set_result(AttemptResult result) { result_ = result; }

  void confirm();  // the worker has the copy
  void note_first_token();
  void leave_queue();  // It no longer waits for its turn.

  // finish() reports the result. judge() also says whether a failure was the worker's fault. Both
  // do nothing the second time.
  void finish();
  void judge(Verdict verdict);

 private:
  friend class BaseWorkers;

  Assignment(std::shared_ptr<BaseWorkers> base, WorkerPtr worker, const WorkerRoute& route,
             const Clock& clock)
      : base_(std::move(base)), worker_(std::move(worker)), route_(route), clock_(&clock) {}

  std::shared_ptr<BaseWorkers> base_;  // null once it has nothing more to report
  WorkerPtr worker_;
  WorkerRoute route_;
  const Clock* clock_;
  AttemptResult result_ = AttemptResult::kInconclusive;
  bool is_finished_ = false;
};

}  // namespace dynamod::gateway
