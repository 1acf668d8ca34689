// The agent's queue in front of the engine. Requests wait here rather than inside the engine, so
// that tenants can be served fairly. AdmissionWindow decides how many the engine gets at a time,
// and FairQueue which goes next. This class connects both to the clock and to the engine's gauges,
// which it reads only while the engine is busy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "agent/engine/metrics/metrics_reader.h"
#include "base/broadcast.h"
#include "base/context.h"
#include "base/count_guard.h"
#include "base/task_group.h"
#include "protocol/inference/usage_reader.h"
#include "protocol/placement/queue/admission_window.h"
#include "protocol/placement/queue/fair_queue.h"
#include "protocol/worker/engine_movement.h"

namespace dynamod::agent {

using placement::FairQueue;

struct AdmissionOptions {
  std::uint32_t batch_slots = 0;  // 0 is no limit
  std::size_t queued_max = placement::kQueuedRequestsMax;
};

class Admission {
 public:
  // A request's place in the queue, and then in the engine, until it is destroyed. Cancellation
  // runs only destructors, so the client is taken to have left unless end_as() says otherwise.
  class Ticket {
   public:
    enum class State : std::uint8_t { kWaiting, kAdmitted, kRefused };

    struct Details {
      // The estimate of the whole prompt. What the engine counts beyond it is charged too.
      std::uint64_t prompt_tokens = 0;
      std::string move_id = {};  // the value of placement::kMoveHeader, or ""
    };

    // Enters the queue. The request may be admitted or refused at once, so check state() first.
    Ticket(Admission& admission, const FairQueue::Request& request, Details details);
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;
    ~Ticket();

    // A request is refused if its tenant is overloaded, or has the most requests in a full queue.
    [[nodiscard]] State state() const { return state_; }

    // If it was refused for overload, returns how long its tenant's clients wait.
    [[nodiscard]] std::optional<Duration> overload() const { return overload_; }

    // Returns when the request is admitted or refused, after `limit`, or within 100 ms after
    // `is_leaving` becomes true.
    Task<> wait(Duration limit, std::function<bool()> is_leaving = {});

    // Makes wait() test `is_leaving` now.
    void wake() { changed_.notify_all(); }

    // Charges the tenant for a piece of the answer. `usage` is the answer's total so far.
    void note_output(const inference::Usage& usage);

    void end_as(placement::Ending::Kind kind) { ending_.kind = kind; }

   private:
    friend class Admission;

    [[nodiscard]] bool must_leave() const { return must_leave_ && must_leave_(); }

    Admission& admission_;
    SteadyTime arrived_;
    FairQueue::Handle entry_;  // It is invalid once the request is refused.
    State state_ = State::kWaiting;
    std::optional<Duration> overload_;
    placement::Ending ending_{placement::Ending::Kind::kClientLeft};
    Details details_;
    std::optional<CountGuard<std::size_t>> stream_;
    std::optional<CountGuard<std::size_t>> silent_stream_;
    double charged_ = 0;  // note_output() has charged this much so far.
    std::function<bool()> must_leave_;
    Broadcast changed_;
  };

  // `engine` outlives the object, and the object its tickets.
  Admission(const Context& context, engine::MetricsReader& engine, const AdmissionOptions& options);

  Task<> stop() { return tasks_.stop(); }

  [[nodiscard]] std::size_t queued() const { return queue_.waiting(); }

  [[nodiscard]] std::size_t running() const { return queue_.running(); }

  // Returns how many queued requests lack only a batch slot. That is 0 while the window is full.
  [[nodiscard]] std::size_t without_batch_slot() const;

  // Calls FairQueue::would_end_first().
  [[nodiscard]] bool would_end_first(const FairQueue::Request& request, SteadyTime since) const {
    return queue_.would_end_first(request, since, clock_.now());
  }

  // Notes that the request with this Details::move_id is moving to another worker, so that its end
  // is not taken for a client giving up. An unknown ID is ignored: that request is not queued yet,
  // or has ended.
  void note_move(std::string_view move_id);

 private:
  void start_requests();
  void end_wait(FairQueue::Handle entry, Ticket::State state);
  void apply_window();
  void start_tasks();
  [[nodiscard]] bool has_backlog() const;
  [[nodiscard]] bool is_busy() const;
  Async<> review_while_waiting();
  Async<> sample_while_busy();
  [[nodiscard]] engine::ReadPriority read_priority() const;
  Task<Duration> sample();

  Clock& clock_;
  engine::MetricsReader& engine_;
  std::size_t queued_max_;
  FairQueue queue_;
  placement::AdmissionWindow window_;
  std::map<std::uint64_t, Ticket*> waiting_;  // The key is the entry's ID.
  std::map<std::string, Ticket*, std::less<>> movable_;
  worker::EngineMovement movement_;
  // This is set when a client leaves the engine while the window is a guess, until the next sample.
  std::optional<SteadyTime> doubted_at_;
  SteadyTime sampled_at_{};  // The time of the last sample, or of the start of sampling.
  std::size_t streams_ = 0;  // Counts the streams in the engine.
  std::size_t silent_streams_ = 0;
  bool is_growing_ = true;   // the engine ran all that it had
  bool has_output_ = false;  // The engine has sent output since the last sample.
  bool is_reviewing_ = false;
  bool is_sampling_ = false;
  Broadcast backlog_began_;
  GaugeMetric queued_metric_;
  GaugeMetric window_metric_;
  HistogramMetric wait_metric_;
  CounterMetric drains_metric_;
  CounterMetric refusals_metric_;
  CounterMetric shed_metric_;
  CounterMetric reordered_metric_;
  GaugeMetric capped_metric_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
