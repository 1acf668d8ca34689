// A fair queue in the gateway, for requests that no agent protects from overload. There is one for
// each base model in front of Dynamo, where no agent sees the requests, and one for each worker
// whose agent has no queue. A gateway's threads share it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/broadcast.h"
#include "base/context.h"
#include "base/mutex.h"
#include "protocol/placement/queue/fair_queue.h"

namespace dynamod::gateway {

// In front of Dynamo, a request without output no longer counts against the window after this time,
// or after twice the longest time that recent ones took. Otherwise a worker that hangs would
// collect the whole window.
inline constexpr Duration kSilenceLimitMin = std::chrono::seconds(2);

class GatewayQueue {
 public:
  enum class Peer : std::uint8_t { kFrontend, kWorker };

  // With kUnderOverload, the window applies only while the clients keep giving up.
  enum class Holding : std::uint8_t { kAlways, kUnderOverload };

  // Limits how many requests are upstream at a time. The others wait in the order of FairQueue.
  struct Window {
    std::size_t size = SIZE_MAX;  // For a frontend, all gateways share this size.
    Holding holding = Holding::kUnderOverload;
    placement::EngineSize engine = placement::EngineSize::kKnown;

    friend bool operator==(const Window&, const Window&) = default;
  };

  // A request's place in the queue, and then in the window. Only its own thread may use it.
  class Ticket {
   public:
    // Enters the queue, where the request may be admitted or refused at once. `context` must
    // outlive the ticket. If `window` is given, it replaces the queue's.
    Ticket(const Context& context, std::shared_ptr<GatewayQueue> queue,
           placement::FairQueue::Request request, std::optional<Window> window);
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    ~Ticket() { end({}); }

    // If the request was refused at once for overload, returns how long its tenant's clients wait.
    [[nodiscard]] std::optional<Duration> overload() const { return overload_; }

    [[nodiscard]] bool has_turn() const;
    // Returns true once the request may be sent. Returns false after `limit`, or if it is refused
    // because its tenant is overloaded or has the most requests in a full queue.
    [[nodiscard]] Task<bool> wait(Duration limit);
    // Notes that the answer has begun, so that kSilenceLimitMin no longer applies to the request.
    void note_output();
    // Gives up its place, and charges its tenant for the output. Only the first call counts.
    void end(placement::Ending ending);

   private:
    friend class GatewayQueue;

    // kEnded: the request may go on, outside the queue.
    enum class State : std::uint8_t { kWaiting, kAdmitted, kEnded, kRefused };

    Async<> wait_without_limit();

    const Context& context_;
    std::shared_ptr<GatewayQueue> queue_;
    SteadyTime added_at_;
    std::optional<Duration> overload_;
    // A wake-up that another thread has posted may outlive the ticket.
    std::shared_ptr<Broadcast> changed_ = std::make_shared<Broadcast>();
    // It is valid while the request waits or is admitted.
    placement::FairQueue::Handle entry_ DYN_GUARDED_BY(queue_->mutex_);
    State state_ DYN_GUARDED_BY(queue_->mutex_) = State::kWaiting;
    bool is_asleep_ DYN_GUARDED_BY(queue_->mutex_) = false;
    SteadyTime admitted_at_ DYN_GUARDED_BY(queue_->mutex_) = {};
    std::optional<std::list<Ticket*>::iterator> silent_ DYN_GUARDED_BY(queue_->mutex_);
  };

  explicit GatewayQueue(Peer peer) : peer_(peer) {}

  void set_window(Window window, SteadyTime now);
  // Sets the request counts of the other gateways, which determine this one's share of the window.
  void set_other_demands(std::vector<std::uint32_t> others, SteadyTime now);
  // Calls FairQueue::note_progress() under the lock.
  void note_progress(bool has_moved, SteadyTime now);
  // Call several times a second. The engines' `batch_slots` are shared out only while a tenant is
  // overloaded; 0 is no limit. Returns FairQueue::take_reordered().
  [[nodiscard]] std::uint64_t review(std::uint32_t batch_slots, SteadyTime now);

  struct Counts {
    std::size_t waiting = 0;
    std::size_t running = 0;
    std::size_t share = 0;  // This gateway's share of the window; 0 if there is no limit.
    std::size_t capped_tenants = 0;
    bool is_overloaded = false;  // the clients of all tenants together keep giving up
  };

  [[nodiscard]] Counts counts(SteadyTime now) const;

 private:
  // The analysis cannot see by itself that a ticket's lock is this queue's.
  void assert_owns(const Ticket& ticket) const DYN_REQUIRES(mutex_)
      DYN_ASSERTS_HELD(ticket.queue_->mutex_) {
    DYN_ASSERT(ticket.queue_.get() == this);
  }

  [[nodiscard]] bool is_holding(SteadyTime now) const DYN_REQUIRES(mutex_);
  void apply_window() DYN_REQUIRES(mutex_);
  void release_silent(SteadyTime now) DYN_REQUIRES(mutex_);
  void note_ending(placement::Ending::Kind kind, Duration stay, SteadyTime now)
      DYN_REQUIRES(mutex_);
  void start_requests(SteadyTime now) DYN_REQUIRES(mutex_);
  void end_wait(Ticket& ticket, Ticket::State state) DYN_REQUIRES(mutex_);
  void remove(Ticket& ticket, Ticket::State state, placement::Ending ending, SteadyTime now)
      DYN_REQUIRES(mutex_);
  void end_silence(Ticket& ticket) DYN_REQUIRES(mutex_);

  const Peer peer_;
  mutable Mutex mutex_;
  placement::FairQueue queue_ DYN_GUARDED_BY(mutex_){0};
  std::map<std::uint64_t, Ticket*> waiting_ DYN_GUARDED_BY(mutex_);  // The key is the entry's ID.
  std::list<Ticket*> silent_ DYN_GUARDED_BY(mutex_);  // admitted and without output, oldest first
  // Tracks all clients, wherever they waited.
  std::optional<placement::Departures> departures_ DYN_GUARDED_BY(mutex_);
  std::vector<std::uint32_t> other_demands_ DYN_GUARDED_BY(mutex_);
  Window window_ DYN_GUARDED_BY(mutex_);
  std::size_t share_ DYN_GUARDED_BY(mutex_) = SIZE_MAX;
  // The longest times until a first output, in the current period and in the one before.
  std::array<Duration, 2> silences_ DYN_GUARDED_BY(mutex_) = {};
  SteadyTime period_start_ DYN_GUARDED_BY(mutex_) = {};
};

}  // namespace dynamod::gateway
