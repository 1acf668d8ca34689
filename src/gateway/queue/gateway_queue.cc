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
                             placement::FairQueue::Request request, std::optional<Window> window)
    : context_(context), queue_(std::move(queue)) {
  GatewayQueue& shared = *queue_;
  const MutexLock lock(shared.mutex_);
  // The time is read under the lock, so that the queue sees it advance in order.
  const SteadyTime now = added_at_ = context_.clock.now();
  if (window && std::exchange(shared.window_, *window) != *window) shared.apply_window();
  overload_ = shared.queue_.overload_of(request, now);
  if (overload_) {
    state_ = State::kRefused;
    return;
  }
  if (!shared.is_holding(now)) request.running_max = SIZE_MAX;
  entry_ = shared.queue_.add(request, now);
  shared.waiting_.emplace(entry_->id, this);
  shared.start_requests(now);
  if (shared.queue_.waiting() <= placement::kQueuedRequestsMax) return;
  Ticket& refused = *shared.waiting_.at(shared.queue_.newest_of_largest()->id);
  shared.remove(refused, State::kRefused, {}, now);
}

bool GatewayQueue::Ticket::has_turn() const {
  const MutexLock lock(queue_->mutex_);
  return state_ == State::kAdmitted || state_ == State::kEnded;
}

Task<bool> GatewayQueue::Ticket::wait(Duration limit) {
  (void)co_await with_timeout(context_.clock, limit, "", wait_without_limit());
  co_return has_turn();
}

// A wake-up is posted to this thread, so it cannot run between the test and the wait.
Async<> GatewayQueue::Ticket::wait_without_limit() {
  const auto falls_asleep = [this] {
    const MutexLock lock(queue_->mutex_);
    is_asleep_ = state_ == State::kWaiting;
    return is_asleep_;
  };
  while (falls_asleep()) co_await changed_->wait();
  co_return Result<>();
}

void GatewayQueue::Ticket::note_output() {
  const SteadyTime now = context_.clock.now();
  const MutexLock lock(queue_->mutex_);
  queue_->silences_[0] = std::max(queue_->silences_[0], now - admitted_at_);
  queue_->end_silence(*this);
}

void GatewayQueue::Ticket::end(placement::Ending ending) {
  const MutexLock lock(queue_->mutex_);
  if (state_ != State::kWaiting && state_ != State::kAdmitted) return;
  const SteadyTime now = context_.clock.now();
  const auto output = static_cast<double>(ending.output_tokens);
  queue_->queue_.charge(entry_, placement::kOutputTokenWeight * output);
  is_asleep_ = false;
  queue_->note_ending(ending.kind, now - added_at_, now);
  queue_->remove(*this, State::kEnded, ending, now);
  queue_->start_requests(now);
}

void GatewayQueue::set_window(Window window, SteadyTime now) {
  const MutexLock lock(mutex_);
  window_ = window;
  apply_window();
  start_requests(now);
}

void GatewayQueue::set_other_demands(std::vector<std::uint32_t> others, SteadyTime now) {
  const MutexLock lock(mutex_);
  other_demands_ = std::move(others);
  apply_window();
  start_requests(now);
}

void GatewayQueue::note_progress(bool has_moved, SteadyTime now) {
  const MutexLock lock(mutex_);
  queue_.note_progress(has_moved, now);
}

// Each gateway chooses its own adapters for the slots, so it takes only its part of them.
std::uint64_t GatewayQueue::review(std::uint32_t batch_slots, SteadyTime now) {
  const MutexLock lock(mutex_);
  release_silent(now);
  const auto gateways = static_cast<std::uint32_t>(other_demands_.size() + 1);
  const bool shares_slots = is_holding(now) && queue_.shedding(now).overloaded_tenants > 0;
  queue_.set_batch_slots(shares_slots ? (batch_slots + gateways - 1) / gateways : 0);
  (void)queue_.review(now);
  start_requests(now);
  return queue_.take_reordered();
}

GatewayQueue::Counts GatewayQueue::counts(SteadyTime now) const {
  const MutexLock lock(mutex_);
  return {.waiting = queue_.waiting(),
          .running = queue_.running(),
          .share = share_ == SIZE_MAX || !is_holding(now) ? 0 : share_,
          .capped_tenants = queue_.shedding(now).capped_tenants,
          .is_overloaded = departures_ && departures_->is_overloaded(now)};
}

bool GatewayQueue::is_holding(SteadyTime now) const {
  return window_.holding == Holding::kAlways || (departures_ && departures_->is_overloaded(now));
}

void GatewayQueue::apply_window() {
  queue_.set_engine_size(window_.engine);
  share_ = window_.size == SIZE_MAX ? SIZE_MAX : placement::own_share(window_.size, other_demands_);
}

void GatewayQueue::release_silent(SteadyTime now) {
  const Duration limit = std::max(kSilenceLimitMin, 2 * std::ranges::max(silences_));
  if (now - period_start_ >= std::max(kSilencePeriodMin, limit)) {
    silences_ = {Duration::zero(), silences_[0]};
    period_start_ = now;
  }
  while (!silent_.empty()) {
    Ticket& oldest = *silent_.front();
    assert_owns(oldest);
    if (now - oldest.admitted_at_ < limit) break;
    queue_.release(oldest.entry_, now);
    end_silence(oldest);
  }
}

// Without a window, requests wait where this queue cannot see it. So every client that leaves
// counts here. That only makes the window apply, which holds nothing back from an engine with room.
void GatewayQueue::note_ending(placement::Ending::Kind kind, Duration stay, SteadyTime now) {
  using enum placement::Ending::Kind;
  if (departures_ && departures_->patience(now) == Duration::zero()) departures_.reset();
  if (departures_ && kind == kAnswered) departures_->note_answer({}, Duration::zero(), now);
  if (kind != kClientLeft) return;
  if (!departures_) departures_.emplace(now);
  departures_->note_departure({}, stay, now);
}

void GatewayQueue::start_requests(SteadyTime now) {
  const std::size_t window = is_holding(now) ? share_ : SIZE_MAX;
  while (const std::optional<placement::FairQueue::Handle> next = queue_.start_next(window, now)) {
    Ticket& ticket = *waiting_.at((*next)->id);
    assert_owns(ticket);
    end_wait(ticket, Ticket::State::kAdmitted);
    ticket.admitted_at_ = now;
    if (peer_ == Peer::kFrontend) ticket.silent_ = silent_.insert(silent_.end(), &ticket);
  }
}

void GatewayQueue::end_wait(Ticket& ticket, Ticket::State state) {
  assert_owns(ticket);
  waiting_.erase(ticket.entry_->id);
  ticket.state_ = state;
  if (!std::exchange(ticket.is_asleep_, false)) return;
  net::post(ticket.context_.executor, [changed = ticket.changed_] { changed->notify_all(); });
}

void GatewayQueue::remove(Ticket& ticket, Ticket::State state, placement::Ending ending,
                          SteadyTime now) {
  assert_owns(ticket);
  end_wait(ticket, state);
  end_silence(ticket);
  queue_.remove(ticket.entry_, ending, now);
}

void GatewayQueue::end_silence(Ticket& ticket) {
  assert_owns(ticket);
  if (const auto place = std::exchange(ticket.silent_, std::nullopt)) silent_.erase(*place);
}

}  // namespace dynamod::gateway
