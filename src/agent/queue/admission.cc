#include "agent/queue/admission.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/seconds.h"
#include "base/wait_for.h"

namespace dynamod::agent {

namespace {

using namespace std::chrono_literals;

constexpr Duration kQueueReviewInterval = 100ms;
// With fewer requests in flight, few can wait in the engine.
constexpr std::size_t kSampledRequestsMin = 4;
constexpr Duration kQueueSampleLimit = 1min;  // the reader's own limit comes first
// The least time between samples: while the window grows, while the engine is full, while nothing
// waits for the window, and for an engine without the gauge.
constexpr Duration kGrowingPause = 20ms;
constexpr Duration kSaturatedPause = 100ms;
constexpr Duration kWithoutBacklogPause = 1s;
constexpr Duration kWithoutGaugePause = 3s;
constexpr Duration kAfterFailurePause = 250ms;
// After this time without a sample, the window follows what the agent sees itself.
constexpr Duration kSampleLifetime = 500ms;

}  // namespace

Admission::Ticket::Ticket(Admission& admission, const FairQueue::Request& request, Details details)
    : admission_(admission),
      arrived_(admission.clock_.now()),
      overload_(admission.queue_.overload_of(request, arrived_)),
      details_(std::move(details)) {
  if (overload_) {
    state_ = State::kRefused;
    admission_.shed_metric_.add();
    return;
  }
  entry_ = admission_.queue_.add(request, arrived_);
  if (!details_.move_id.empty() && !admission_.movable_.emplace(details_.move_id, this).second)
    details_.move_id.clear();
  admission_.waiting_.emplace(entry_->id, this);
  if (admission_.queue_.waiting() == 1 && admission_.has_backlog())
    admission_.window_.stretch(request.tokens);
  admission_.start_requests();
  if (admission_.queue_.waiting() > admission_.queued_max_) {
    const FairQueue::Handle refused = admission_.queue_.newest_of_largest();
    admission_.end_wait(refused, State::kRefused);
    admission_.queue_.remove(refused, {}, admission_.clock_.now());
    admission_.refusals_metric_.add();
    admission_.start_requests();
  }
  admission_.start_tasks();
}

Admission::Ticket::~Ticket() {
  if (!overload_ && !details_.move_id.empty()) admission_.movable_.erase(details_.move_id);
  if (state_ == State::kRefused) return;
  const SteadyTime now = admission_.clock_.now();
  if (state_ == State::kWaiting) {
    admission_.waiting_.erase(entry_->id);
    admission_.wait_metric_.observe(to_seconds(now - arrived_));
  } else if (ending_.kind == placement::Ending::Kind::kClientLeft &&
             admission_.window_.is_guessed()) {
    admission_.doubted_at_ = admission_.doubted_at_.value_or(now);
  }
  admission_.queue_.remove(entry_, ending_, now);
  admission_.start_requests();
}

Task<> Admission::Ticket::wait(Duration limit, std::function<bool()> is_leaving) {
  must_leave_ = std::move(is_leaving);
  const auto has_ended = [this] { return state_ != State::kWaiting || must_leave(); };
  Clock& clock = admission_.clock_;
  (void)co_await wait_for(clock, changed_, limit, has_ended);
  must_leave_ = nullptr;
  if (state_ == State::kAdmitted)
    admission_.wait_metric_.observe(to_seconds(clock.now() - arrived_));
}

void Admission::Ticket::note_output(const inference::Usage& usage) {
  DYN_ASSERT(state_ == State::kAdmitted);
  admission_.has_output_ = true;
  if (usage.output > 0) silent_stream_.reset();
  ending_.output_tokens = usage.output;
  // A client may close a stream as soon as it has the engine's final counts.
  if (usage.output > 0 && !usage.is_estimate) end_as(placement::Ending::Kind::kAnswered);
  const auto unexpected =
      static_cast<double>(usage.input - std::min(usage.input, details_.prompt_tokens));
  const double total =
      unexpected + (placement::kOutputTokenWeight * static_cast<double>(usage.output));
  admission_.queue_.charge(entry_, total - std::exchange(charged_, total));
}

Admission::Admission(const Context& context, engine::MetricsReader& engine,
                     const AdmissionOptions& options)
    : clock_(context.clock),
      engine_(engine),
      queued_max_(options.queued_max),
      queue_(options.batch_slots),
      queued_metric_(context.metrics.gauge("dynamod_agent_queued_requests",
                                           "Requests that wait for their turn at the engine.")),
      window_metric_(context.metrics.gauge(
          "dynamod_agent_admission_window",
          "Requests that the engine gets at a time; 0 if it has no waiting gauge.")),
      wait_metric_(context.metrics.histogram("dynamod_agent_queue_seconds",
                                             "Time in the queue, of the requests that waited.",
                                             {0.01, 0.025, 0.1, 0.25, 1, 2.5, 10, 30, 120})),
      drains_metric_(
          context.metrics.counter("dynamod_agent_slot_drains_total",
                                  "Batch slots that began to drain for another adapter.")),
      refusals_metric_(context.metrics.counter("dynamod_agent_queue_refusals_total",
                                               "Requests that a full queue refused.")),
      shed_metric_(context.metrics.counter("dynamod_agent_shed_requests_total",
                                           "Requests that were refused at once under overload.")),
      reordered_metric_(
          context.metrics.counter("dynamod_agent_reordered_requests_total",
                                  "Requests that passed an older one of their overloaded tenant.")),
      capped_metric_(
          context.metrics.gauge("dynamod_agent_capped_tenants",
                                "Overloaded tenants whose requests are held to a smaller batch.")),
      tasks_(context.executor) {
  window_metric_.set(static_cast<double>(window_.size()));
}

std::size_t Admission::without_batch_slot() const {
  return has_backlog() ? 0 : queued() - queue_.shedding(clock_.now()).capped_requests;
}

void Admission::note_move(std::string_view move_id) {
  const auto found = movable_.find(move_id);
  if (found != movable_.end()) found->second->end_as(placement::Ending::Kind::kOther);
}

void Admission::start_requests() {
  const SteadyTime now = clock_.now();
  while (const std::optional<FairQueue::Handle> next = queue_.start_next(window_.size(), now))
    end_wait(*next, Ticket::State::kAdmitted);
  queued_metric_.set(static_cast<double>(queue_.waiting()));
  if (has_backlog()) backlog_began_.notify_all();
}

void Admission::end_wait(FairQueue::Handle entry, Ticket::State state) {
  Ticket& ticket = *waiting_.extract(entry->id).mapped();
  ticket.state_ = state;
  if (state == Ticket::State::kAdmitted && entry->is_stream) {
    ticket.stream_.emplace(streams_);
    ticket.silent_stream_.emplace(silent_streams_);
  }
  ticket.changed_.notify_all();
}

void Admission::apply_window() {
  using enum placement::EngineSize;
  queue_.set_engine_size(window_.is_unlimited() ? kUnknown : kKnown);
  window_metric_.set(window_.is_unlimited() ? 0 : static_cast<double>(window_.size()));
  start_requests();
}

void Admission::start_tasks() {
  if (queue_.waiting() > 0 && !std::exchange(is_reviewing_, true))
    tasks_.spawn("drain batch slots", review_while_waiting());
  if (is_busy() && !std::exchange(is_sampling_, true))
    tasks_.spawn("read the engine's queue", sample_while_busy());
}

bool Admission::has_backlog() const {
  return queue_.waiting() > 0 && queue_.running() >= window_.size();
}

bool Admission::is_busy() const {
  return queue_.waiting() > 0 || queue_.running() >= kSampledRequestsMin;
}

// Time alone can starve an adapter or end an overload, so a queue needs a periodic review.
Async<> Admission::review_while_waiting() {
  do {
    co_await clock_.sleep_for(kQueueReviewInterval);
    drains_metric_.add(static_cast<double>(queue_.review(clock_.now())));
    for (const auto& [id, ticket] : waiting_) {
      if (ticket->must_leave()) ticket->changed_.notify_all();
    }
    if (has_backlog() && clock_.now() - sampled_at_ >= kSampleLifetime)
      window_.estimate({queue_.running(), streams_, silent_streams_}, clock_.now());
    apply_window();
    reordered_metric_.add(static_cast<double>(queue_.take_reordered()));
    capped_metric_.set(static_cast<double>(queue_.shedding(clock_.now()).capped_tenants));
  } while (queue_.waiting() > 0);
  is_reviewing_ = false;
  co_return Result<>();
}

Async<> Admission::sample_while_busy() {
  const auto is_urgent = [this] { return has_backlog(); };
  sampled_at_ = clock_.now();
  is_growing_ = true;
  for (;;) {
    const Duration limit = window_.is_unlimited() ? kWithoutGaugePause : kWithoutBacklogPause;
    (void)co_await wait_for(clock_, backlog_began_, limit, is_urgent);
    if (!is_busy()) break;
    const Duration pause = co_await sample();
    apply_window();
    co_await clock_.sleep_for(pause);
  }
  window_.note_idle();
  doubted_at_.reset();
  apply_window();
  is_sampling_ = false;
  co_return Result<>();
}

engine::ReadPriority Admission::read_priority() const {
  using enum engine::ReadPriority;
  if (doubted_at_) return kOverload;
  return is_growing_ && has_backlog() ? kNormal : kRoutine;
}

// Updates the window from the engine's gauges, and returns the least time until the next sample.
Task<Duration> Admission::sample() {
  const std::size_t in_flight = queue_.running();  // a slow page shows this moment
  engine::MetricsReader::Reading reading =
      co_await engine_.read(read_priority(), kQueueSampleLimit);
  const SteadyTime now = clock_.now();
  // The search for a stall shares the budget, and may have taken the read that this needs.
  if (!reading && doubted_at_) reading = engine_.recent(now - *doubted_at_);
  if (!reading) co_return kSaturatedPause;
  doubted_at_.reset();
  if (!reading->status || *reading->status >= 500) {
    window_.note_silence(now);
    co_return kAfterFailurePause;
  }
  const std::optional<placement::EngineQueue> gauges = reading->signals.queue();
  const auto [has_moved, has_worked] =
      movement_.update(reading->signals, std::exchange(has_output_, false));
  if (has_worked) queue_.note_progress(*has_worked, now);
  sampled_at_ = now;
  window_.update({gauges, has_moved, in_flight, has_backlog()}, now);
  is_growing_ = gauges && gauges->waiting == 0;
  co_return has_moved&& is_growing_ ? kGrowingPause : kSaturatedPause;
}

}  // namespace dynamod::agent
