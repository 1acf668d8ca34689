// A request that need not wait sets no timer and does not suspend.
#include "gateway/queue/gateway_queue.h"

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>

#include "base/with_timeout.h"
#include "protocol/placement/window_shares.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kSilencePeriodMin = std::chrono::minutes(1);

}  // namespace

GatewayQueue::Ticket::Ticket(const Context& context, std::shared_ptr<GatewayQueue> queue,
                              const placement::FairQueue::Request& request, std::size_t window)
    : context_(context), queue_(std::move(queue)) {
  const SteadyTime now = context_.clock.now();
  GatewayQueue& shared = *queue_;
  const std::scoped_lock lock(shared.mutex_);
  entry_ = shared.queue_.add(request, now);
  shared.waiting_.emplace(entry_->id, this);
  if (window != shared.window_) shared.set_window(window);
  shared.start_requests(now);
  if (shared.queue_.waiting() > placement::kQueuedRequestsMax)
    shared.remove(*shared.waiting_.at(shared.queue_.newest_of_largest()->id), State::kRefused, now);
}

bool GatewayQueue::Ticket::has_turn() const {
  const std::scoped_lock lock(queue_->mutex_);
  return state_ == State::kAdmitted || state_ == State::kReleased;
}

Task<bool> GatewayQueue::Ticket::wait(Duration limit) {
  (void)co_await with_timeout(context_.clock, limit, "", wait_without_limit());
  co_return has_turn();
}

// A wake-up is posted to this thread, so it cannot run between the test and the wait.
Async<> GatewayQueue::Ticket::wait_without_limit() {
  const auto falls_asleep = [this] {
    const std::scoped_lock lock(queue_->mutex_);
    is_asleep_ = state_ == State::kWaiting;
    return is_asleep_;
  };
  while (falls_asleep()) co_await changed_->wait();
  co_return Result<>();
}

void GatewayQueue::Ticket::note_output() {
  const SteadyTime now = context_.clock.now();
  const std::scoped_lock lock(queue_->mutex_);
  queue_->silences_[0] = std::max(queue_->silences_[0], now - admitted_at_);
  queue_->end_silence(*this);
}

void GatewayQueue::Ticket::release(std::uint64_t output_tokens) {
  const SteadyTime now = context_.clock.now();
  const std::scoped_lock lock(queue_->mutex_);
  if (state_ != State::kWaiting && state_ != State::kAdmitted) return;
  queue_->queue_.charge(entry_, placement::kOutputTokenWeight * static_cast<double>(output_tokens));
  is_asleep_ = false;
  queue_->remove(*this, State::kReleased, now);
  queue_->start_requests(now);
}

void GatewayQueue::review(std::size_t window, SteadyTime now) {
  const std::scoped_lock lock(mutex_);
  const Duration limit = std::max(kSilenceLimitMin, 2 * std::ranges::max(silences_));
  if (now - period_start_ >= std::max(kSilencePeriodMin, limit)) {
    silences_ = {Duration::zero(), silences_[0]};
    period_start_ = now;
  }
  while (!silent_.empty() && now - silent_.front()->admitted_at_ >= limit)
    remove(*silent_.front(), Ticket::State::kReleased, now);
  set_window(window);
  start_requests(now);
}

void GatewayQueue::set_other_demands(std::vector<std::uint32_t> others, SteadyTime now) {
  const std::scoped_lock lock(mutex_);
  other_demands_ = std::move(others);
  set_window(window_);
  start_requests(now);
}

GatewayQueue::Counts GatewayQueue::counts() const {
  const std::scoped_lock lock(mutex_);
  return {queue_.waiting(), queue_.running(), share_ == SIZE_MAX ? 0 : share_};
}

void GatewayQueue::set_window(std::size_t window) {
  window_ = window;
  share_ = window == SIZE_MAX ? window : placement::own_share(window, other_demands_);
}

void GatewayQueue::start_requests(SteadyTime now) {
  while (const std::optional<placement::FairQueue::Handle> next = queue_.start_next(share_, now)) {
    Ticket& ticket = *waiting_.at((*next)->id);
    end_wait(ticket, Ticket::State::kAdmitted);
    ticket.admitted_at_ = now;
    ticket.silent_ = silent_.insert(silent_.end(), &ticket);
  }
}

void GatewayQueue::end_wait(Ticket& ticket, Ticket::State state) {
  waiting_.erase(ticket.entry_->id);
  ticket.state_ = state;
  if (!std::exchange(ticket.is_asleep_, false)) return;
  net::post(ticket.context_.executor, [changed = ticket.changed_] { changed->notify_all(); });
}

void GatewayQueue::remove(Ticket& ticket, Ticket::State state, SteadyTime now) {
  end_wait(ticket, state);
  end_silence(ticket);
  queue_.remove(ticket.entry_, now);
}

void GatewayQueue::end_silence(Ticket& ticket) {
  if (const auto place = std::exchange(ticket.silent_, std::nullopt)) silent_.erase(*place);
}

}  // namespace dynamod::gateway
