#include "gateway/attempts/move_watch.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "base/with_timeout.h"
#include "gateway/requests/targets.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/version.h"

namespace dynamod::gateway {

namespace {

// A request looks for another worker less often the longer it has waited, within these bounds.
constexpr Duration kMoveCheckIntervalMin = std::chrono::milliseconds(250);
constexpr Duration kMoveCheckIntervalMax = std::chrono::seconds(1);
// The requests of a burst would otherwise all look at the same moment, and see the same queues.
constexpr double kMoveCheckJitter = 0.2;
// A recall that has had no effect by then is taken to be lost, and its reservation ends.
constexpr Duration kRecallLimit = std::chrono::seconds(2);
// A move from a backlog does not wait longer for its announcement.
constexpr Duration kMoveNoticeLimit = std::chrono::milliseconds(250);

http::Request move_notice(std::string_view header, std::string id) {
  http::Request notice{.method = "POST", .target = std::string(placement::kMovesPath)};
  notice.headers.add(std::string(header), std::move(id));
  return notice;
}

// The files of a version that has been replaced may be gone from its source. A version that has
// only gained its digest is the same one.
bool is_current(const Router& router, const Exchange& exchange) {
  const Target& target = exchange.target;
  const auto current = find_again(router, exchange.tenant.get(), target);
  return current && (!target.model || target.model->version.is_served_by(current->model->version));
}

Async<> send_recall(DispatchServices* services, WorkerPtr worker, std::string id) {
  auto sending = services->upstream.call_worker(
      std::move(worker), move_notice(placement::kRecallHeader, std::move(id)));
  (void)co_await with_timeout(services->clock, kRecallLimit, "", std::move(sending));
  co_return Result<>();
}

// Tells the agent of a move before closing the request. The agent would otherwise take it for a
// client that has given up, which is its sign of overload.
Async<> announce_move(DispatchServices* services, WorkerPtr worker, std::string id,
                      std::shared_ptr<Interruption> call) {
  auto sending = services->upstream.call_worker(std::move(worker),
                                                move_notice(placement::kMoveHeader, std::move(id)));
  (void)co_await with_timeout(services->clock, kMoveNoticeLimit, "", std::move(sending));
  call->interrupt();
  co_return Result<>();
}

}  // namespace

QueueWatch::QueueWatch(WatchedCall call, std::span<const WorkerPtr> left)
    : call_(std::move(call)),
      left_(left),
      sent_at_(call_.services.clock.now()),
      timer_(call_.services.clock) {}

void QueueWatch::on_stage(placement::Stage stage) {
  if (stage == placement::Stage::kQueued) {
    if (!move_) schedule();
    return;
  }
  call_.assignment.leave_queue();
  move_.reset();
  timer_.pause();
}

void QueueWatch::schedule() {
  const DispatchServices& services = call_.services;
  const Duration interval = std::clamp((services.clock.now() - sent_at_) / 8, kMoveCheckIntervalMin,
                                       kMoveCheckIntervalMax);
  timer_.arm(services.rng.jitter(interval, kMoveCheckJitter), [this] { check(); });
}

void QueueWatch::check() {
  move_.reset();
  if (!call_.exchange.can_send()) return;
  if (call_.background.size() >= kBackgroundCallsMax) return schedule();
  const Target& target = call_.exchange.target;
  Assignments made = target.base->relieve(call_.assignment, target.model.get(), call_.query,
                                          call_.services.clock.now() - sent_at_, left_);
  if (made.request) made.request->set_result(AttemptResult::kUnsent);
  const bool needs_load = made.background_copy || (made.request && made.request->is_loading());
  if (needs_load && !is_current(call_.services.shared.router, call_.exchange)) return schedule();
  if (made.background_copy) call_.start_copy(*std::move(made.background_copy));
  if (!made.request) return schedule();
  move_.emplace(*std::move(made.request));
  call_.background.spawn("recall a request",
                         send_recall(&call_.services, call_.assignment.worker(), call_.id));
  timer_.arm(kRecallLimit, [this] { check(); });
}

BacklogWatch::BacklogWatch(WatchedCall call, SteadyTime end)
    : call_(std::move(call)), end_(end), timer_(call_.services.clock) {
  schedule();
}

void BacklogWatch::schedule() {
  if (call_.services.clock.now() + kMoveCheckIntervalMin < end_)
    timer_.arm(kMoveCheckIntervalMin, [this] { check(); });
}

void BacklogWatch::check() {
  if (!call_.exchange.can_send()) return;
  const Target& target = call_.exchange.target;
  Assignments made = target.base->reconsider(call_.assignment, target.model.get(), call_.query);
  if (made.background_copy) call_.start_copy(*std::move(made.background_copy));
  if (!made.request) return schedule();
  move_.emplace(*std::move(made.request));
  if (!call_.id.empty() && call_.background.size() < kBackgroundCallsMax) {
    return call_.background.spawn(
        "announce a move",
        announce_move(&call_.services, call_.assignment.worker(), call_.id, interruption_));
  }
  // The call may end at once, and destroy this object.
  const std::shared_ptr<Interruption> interruption = interruption_;
  interruption->interrupt();
}

}  // namespace dynamod::gateway
