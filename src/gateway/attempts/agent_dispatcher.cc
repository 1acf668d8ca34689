#include "gateway/attempts/agent_dispatcher.h"

#include <memory>
#include <optional>
#include <utility>

#include <fmt/ranges.h>

#include "base/with_timeout.h"
#include "gateway/attempts/agent_answer.h"
#include "gateway/requests/headers.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::gateway {

namespace {

// The time for a refusal at the end of the hold to arrive.
constexpr Duration kHoldOverrun = std::chrono::seconds(1);
constexpr Duration kBacklogCheckInterval = std::chrono::milliseconds(250);
// A request moves to another worker at most this often in one attempt.
constexpr unsigned kMovesMax = 2;
// A queued request is likelier to need another worker than a running one, so its body stays longer.
// But bodies that wait for one model's workers must not keep those of other models unread.
constexpr double kQueuedBodyPressureMax = 0.875;
// A move does not wait longer for its announcement.
constexpr Duration kMoveNoticeLimit = std::chrono::milliseconds(250);

// Tells the agent of a move before closing the request. The agent would otherwise take it for a
// client that has given up, which is its sign of overload.
Async<> announce_move(DispatchServices* services, WorkerPtr worker, std::string move_id,
                      std::shared_ptr<Interruption> call) {
  http::Request notice{.method = "POST", .target = std::string(placement::kMovesPath)};
  notice.headers.add(std::string(placement::kMoveHeader), std::move(move_id));
  (void)co_await with_timeout(services->clock, kMoveNoticeLimit, "",
                              services->upstream.call_worker(std::move(worker), std::move(notice)));
  call->interrupt();
  co_return Result<>();
}

}  // namespace

// While it exists, it looks for a quicker worker for a request in a backlog. Once it has one, it
// interrupts the call.
class AgentDispatcher::BacklogWatch {
 public:
  // The references outlive it. It stops while the new worker's refusal could still be retried.
  BacklogWatch(AgentDispatcher& dispatcher, Assignment& waiting, const WorkerQuery& query,
               SteadyTime hold_end)
      : dispatcher_(dispatcher), waiting_(waiting), query_(query), end_(hold_end - kHoldOverrun) {
    schedule();
  }

  BacklogWatch(const BacklogWatch&) = delete;
  BacklogWatch& operator=(const BacklogWatch&) = delete;

  ~BacklogWatch() {
    if (timer_) dispatcher_.services_.clock.cancel(*timer_);
  }

  [[nodiscard]] const std::shared_ptr<Interruption>& interruption() const { return interruption_; }

  // Returns the new assignment. Call it only after the watch has interrupted the call.
  [[nodiscard]] Assignment take_move() {
    DYN_ASSERT(move_);
    return *std::move(move_);
  }

 private:
  void schedule() {
    Clock& clock = dispatcher_.services_.clock;
    const SteadyTime due = clock.now() + kBacklogCheckInterval;
    if (due < end_) timer_ = clock.at(due, [this] { check(); });
  }

  void check() {
    timer_.reset();
    if (!dispatcher_.exchange_.can_send()) return;
    const Target& target = dispatcher_.exchange_.target;
    Assignments made = target.base->reconsider(waiting_, target.model.get(), query_);
    if (made.background_copy) dispatcher_.start_copy(*std::move(made.background_copy));
    if (!made.request) return schedule();
    move_.emplace(*std::move(made.request));
    if (!dispatcher_.move_id_.empty() && dispatcher_.background_.size() < kBackgroundCallsMax) {
      return dispatcher_.background_.spawn("announce a move",
                                           announce_move(&dispatcher_.services_, waiting_.worker(),
                                                         dispatcher_.move_id_, interruption_));
    }
    // The call may end at once, and destroy this object.
    const std::shared_ptr<Interruption> interruption = interruption_;
    interruption->interrupt();
  }

  AgentDispatcher& dispatcher_;
  Assignment& waiting_;
  const WorkerQuery& query_;
  SteadyTime end_;
  std::shared_ptr<Interruption> interruption_ = std::make_shared<Interruption>();
  std::optional<Clock::TimerId> timer_;
  std::optional<Assignment> move_;
};

Task<AttemptOrShortage> AgentDispatcher::attempt(WorkerQuery query, SteadyTime hold_end) {
  query.prompt = &exchange_.prompt;
  query.is_movable = exchange_.streams_first_token;
  std::expected<Assignment, Shortage> chosen = choose_worker(query);
  if (!chosen) co_return std::unexpected(chosen.error());
  std::optional<Assignment> assignment(*std::move(chosen));
  std::optional<Result<Answer>> sent;
  for (unsigned moves = 0; !sent; ++moves) {
    if (!takes_turn(*assignment)) co_return wait_or_refuse(*std::move(assignment));
    Async<Answer> call = send(*assignment, hold_end);
    if (!assignment->is_backlog() || moves == kMovesMax) {
      sent.emplace(co_await std::move(call));
      break;
    }
    BacklogWatch watch(*this, *assignment, query, hold_end);
    std::optional<Result<Answer>> ended =
        co_await interruptible(watch.interruption(), std::move(call));
    if (ended) {
      sent.emplace(*std::move(ended));
    } else if (!exchange_.can_send()) {
      sent.emplace(fail(Error::Kind::kUnavailable, "its body was dropped while it moved"));
    } else {
      exchange_.ticket.reset();
      assignment.emplace(watch.take_move());
    }
  }
  if (exchange_.keep_alive) exchange_.keep_alive->trust_stage();
  Result<Answer>& answer = *sent;
  if (answer) exchange_.record.read_waits(answer->response.headers);
  if (answer && answer->response.headers.find(placement::kLoadHeader)) assignment->confirm();
  Attempt attempt = answer ? interpret(*std::move(answer), hold_end)
                           : failed_call(assignment->worker(), answer.error());
  if (attempt.result == AttemptResult::kAnswered) assignment->note_first_token();
  if (!is_final(attempt.result)) exchange_.ticket.reset();
  attempt.assignment.emplace(*std::move(assignment));
  co_return attempt;
}

std::expected<Assignment, Shortage> AgentDispatcher::choose_worker(WorkerQuery query) {
  const Target& target = exchange_.target;
  if (queued_) {
    Queued queued = *std::move(queued_);
    queued_.reset();
    const bool has_same_version = !target.model || target.model->version == queued.model->version;
    if (has_same_version && services_.clock.now() < queued.assignment.worker()->lost_at.load())
      return std::move(queued.assignment);
    queued.assignment.set_result(AttemptResult::kUnsent);
    query.charge = Charge::kFree;
  }
  exchange_.ticket.reset();
  TRY(Assignments made, target.base->assign(target.model.get(), query, services_.clock));
  if (made.background_copy) start_copy(*std::move(made.background_copy));
  DYN_ASSERT(made.request);
  return *std::move(made.request);
}

AttemptOrShortage AgentDispatcher::wait_or_refuse(Assignment assignment) {
  if (const std::optional<Duration> patience = exchange_.ticket->overload())
    return Attempt{AttemptResult::kDeclined, overload_answer(*patience), assignment.worker()};
  queued_.emplace(std::move(assignment), exchange_.target.model);
  return std::unexpected(Shortage::kTurn);
}

// A request that waits for a load bypasses the queue, since its wait says nothing about the engine.
bool AgentDispatcher::takes_turn(const Assignment& assignment) {
  const Worker& worker = *assignment.worker();
  if (exchange_.ticket || worker.sheds_load || assignment.is_loading() ||
      !inference::runs_model(exchange_.route->operation))
    return true;
  exchange_.ticket = std::make_unique<GatewayQueue::Ticket>(services_, worker.queue,
                                                            queue_request(), std::nullopt);
  return exchange_.ticket->has_turn();
}

Async<Answer> AgentDispatcher::send(const Assignment& assignment, SteadyTime hold_end) {
  const WorkerPtr& worker = assignment.worker();
  http::Request request = prepare(*worker, time_until(hold_end));
  if (assignment.is_loading()) add_load_hints(request.headers, exchange_.target, *worker);
  const bool may_move = assignment.is_backlog() && worker->sheds_load;
  move_id_ = may_move ? fmt::format("{:016x}", services_.rng.next()) : "";
  if (may_move) request.headers.add(std::string(placement::kMoveHeader), move_id_);
  if (const std::optional<Duration> waited = earlier_wait()) {
    request.headers.add(std::string(placement::kQueuedHeader),
                        std::to_string(*waited / std::chrono::milliseconds(1)));
  }
  assignment_ = &assignment;
  hold_end_ = hold_end;
  is_sent_ = false;
  if (exchange_.keep_alive) exchange_.keep_alive->trust_stage();
  reported_.reset();
  exchange_.record.begin_attempt(worker->pod.name, request.headers);
  return services_.upstream.call_worker(worker, std::move(request), this);
}

// An agent reports nothing about a request that does not wait.
void AgentDispatcher::on_sent() {
  is_sent_ = true;
  note_stage(reported_.value_or(placement::Stage::kAtEngine));
}

// An agent also holds a request whose body it is still reading.
void AgentDispatcher::note_stage(placement::Stage stage) {
  if (stage == placement::Stage::kHeld && is_sent_ && exchange_.target.model)
    return exchange_.record.wait_for_load();
  exchange_.record.set_stage(stage);
}

// A proxy may pass on the first interim response and drop the others.
void AgentDispatcher::on_interim(const http::Headers& headers) {
  const std::optional<placement::Stage> stage = placement::read_stage_report(headers);
  if (!stage) return;
  const bool is_first = !reported_;
  on_stage(*stage);
  if (is_first && exchange_.keep_alive)
    exchange_.keep_alive->doubt_stage(assignment_->worker(), hold_end_ + kHoldOverrun);
}

void AgentDispatcher::on_stage(placement::Stage stage) {
  reported_ = stage;
  note_stage(stage);
  if (exchange_.keep_alive) exchange_.keep_alive->trust_stage();
  if (!is_sent_ || stage == placement::Stage::kHeld) return;
  exchange_.drop_body_above(stage == placement::Stage::kQueued ? kQueuedBodyPressureMax
                                                               : http::kSpareBodyPressureMax);
}

http::Request AgentDispatcher::prepare(const Worker& worker, Duration hold) const {
  http::Request request = upstream_request();
  add_carry_headers(request.headers, exchange_.target, Fetch::kAllowed, hold);
  add_tenant_headers(request.headers, exchange_.tenant.get());
  if (worker.sheds_load)
    request.headers.add(std::string(placement::kClientHeader), std::to_string(client()));
  request.headers.add(std::string(placement::kReportStagesHeader),
                      std::string(placement::kStagesInBody));
  if (const auto& names = services_.shared.options.forward_headers; !names.empty()) {
    request.headers.add(std::string(placement::kForwardHeader),
                        fmt::to_string(fmt::join(names, ",")));
  }
  if (exchange_.route->path.starts_with("/v1/responses")) {
    request.headers.add(std::string(placement::kResponseTagHeader), worker.response_tag);
  }
  return request;
}

Attempt AgentDispatcher::interpret(Answer answer, SteadyTime hold_end) const {
  http::Headers& headers = answer.response.headers;
  const int status = answer.response.status;
  const Reading reading = read_agent_answer(
      {.status = status,
       .headers = headers,
       .body = answer.start,
       .is_for_adapter = exchange_.target.model != nullptr,
       .reports_faults = answer.worker->judges_progress,
       .is_after_hold = status >= 400 && services_.clock.now() > hold_end + kHoldOverrun,
       .operation = exchange_.route->operation});
  if (status >= 400 &&
      is_passing_load_failure(placement::read_refusal(status, headers, answer.start)))
    headers.remove("x-should-retry");
  Attempt attempt{.result = reading.result, .worker = answer.worker};
  if (status >= 400) attempt.queued = queued_time(headers);
  if (reading.is_for_client) attempt.answer.emplace(std::move(answer));
  return attempt;
}

}  // namespace dynamod::gateway
