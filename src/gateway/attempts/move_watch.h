// Moves a request that waits at an agent to a worker that can start it sooner. A watch exists for
// one call to an agent, and looks for such a worker from time to time.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/interruptible.h"
#include "gateway/attempts/dispatcher.h"
#include "http/server/watchdog.h"

namespace dynamod::gateway {

// Describes the call. Everything that it refers to must outlive the watch.
struct WatchedCall {
  DispatchServices& services;
  Exchange& exchange;
  TaskGroup& background;
  Assignment& assignment;
  const WorkerQuery& query;
  std::string id;  // The agent knows the request by this ID, unless it is "".
  std::function<void(Assignment)> start_copy;
};

// This watch is for an agent with placement::kCanRecall. While the request is queued there, it asks
// Balancer::relieve() for another worker, reserves that, and recalls the request. The call goes on
// until the agent answers it, so a request that has begun meanwhile is neither lost nor run twice.
class QueueWatch {
 public:
  // The request has `left` these workers before.
  QueueWatch(WatchedCall call, std::span<const WorkerPtr> left);

  void on_stage(placement::Stage stage);

  // Call it if the agent has confirmed a recall. Returns nothing if that came too late.
  [[nodiscard]] std::optional<Assignment> take_move() { return std::move(move_); }

 private:
  void schedule();
  void check();

  WatchedCall call_;
  std::span<const WorkerPtr> left_;
  SteadyTime sent_at_;
  std::optional<Assignment> move_;
  http::Watchdog timer_;
};

// This watch is for any other agent, which cannot confirm that a request has not begun. So it moves
// only a stream without a first token, by interrupting the call (Balancer::reconsider()).
class BacklogWatch {
 public:
  // No move begins after `end`.
  BacklogWatch(WatchedCall call, SteadyTime end);

  [[nodiscard]] const std::shared_ptr<Interruption>& interruption() const { return interruption_; }

  // Returns the new assignment once the watch has interrupted the call.
  [[nodiscard]] std::optional<Assignment> take_move() { return std::move(move_); }

 private:
  void schedule();
  void check();

  WatchedCall call_;
  SteadyTime end_;
  std::shared_ptr<Interruption> interruption_ = std::make_shared<Interruption>();
  std::optional<Assignment> move_;
  http::Watchdog timer_;
};

}  // namespace dynamod::gateway
