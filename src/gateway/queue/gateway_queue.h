// The fair queue of one base model in front of Dynamo, where no agent sees the requests. It lets as
// many go to the frontend as the engines run at a time. A gateway's threads share it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/broadcast.h"
#include "base/context.h"
#include "protocol/placement/queue/fair_queue.h"

namespace dynamod::gateway {

// A request without output no longer counts against the window after this time, or after twice the
// longest time that recent ones took. Otherwise a worker that hangs would collect the whole window.
inline constexpr Duration kSilenceLimitMin = std::chrono::seconds(2);

class GatewayQueue {
 public:
  // A request's place in the queue, and then in the window. Only its own thread may use it.
  class Ticket {
   public:
    // `context` outlives it. `window` is that of all gateways together.
    Ticket(const Context& context, std::shared_ptr<GatewayQueue> queue,
           const placement::FairQueue::Request& request, std::size_t window);
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    ~Ticket() { release(); }

    [[nodiscard]] bool has_turn() const;
    // Returns false after `limit`, or if the queue is full and its tenant has the most requests.
    [[nodiscard]] Task<bool> wait(Duration limit);
    // The answer has begun.
    void note_output();
    // Gives up its place, and charges its tenant for the output.
    void release(std::uint64_t output_tokens = 0);

   private:
    friend class GatewayQueue;

    // kReleased: it goes on outside the window.
    enum class State : std::uint8_t { kWaiting, kAdmitted, kReleased, kRefused };

    Async<> wait_without_limit();

    const Context& context_;
    std::shared_ptr<GatewayQueue> queue_;
    // A wake-up that another thread has posted may outlive the ticket.
    std::shared_ptr<Broadcast> changed_ = std::make_shared<Broadcast>();
    // The queue's lock guards these.
    placement::FairQueue::Handle entry_;  // while it waits or is admitted
    State state_ = State::kWaiting;
    bool is_asleep_ = false;
    SteadyTime admitted_at_ = {};
    std::optional<std::list<Ticket*>::iterator> silent_;
  };

  // Call several times a second.
  void review(std::size_t window, SteadyTime now);
  // The requests of the other gateways, from which this one's share of the window follows.
  void set_other_demands(std::vector<std::uint32_t> others, SteadyTime now);

  struct Counts {
    std::size_t waiting = 0;
    std::size_t running = 0;
    std::size_t share = 0;  // of the window; 0 if there is no limit
  };

  [[nodiscard]] Counts counts() const;

 private:
  // All of these need the lock.
  void set_window(std::size_t window);
  void start_requests(SteadyTime now);
  void end_wait(Ticket& ticket, Ticket::State state);
  void remove(Ticket& ticket, Ticket::State state, SteadyTime now);
  void end_silence(Ticket& ticket);

  mutable std::mutex mutex_;
  placement::FairQueue queue_{0};
  std::map<std::uint64_t, Ticket*> waiting_;  // by the entry's ID
  std::list<Ticket*> silent_;                 // admitted and without output, the oldest first
  std::vector<std::uint32_t> other_demands_;
  std::size_t window_ = SIZE_MAX;
  std::size_t share_ = SIZE_MAX;
  // The longest times until a first output, in the current period and in the one before.
  std::array<Duration, 2> silences_ = {};
  SteadyTime period_start_ = {};
};

}  // namespace dynamod::gateway
