#include "gateway/attempts/agent_dispatcher.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/ranges.h>

#include "base/with_timeout.h"
#include "gateway/attempts/agent_answer.h"
#include "gateway/requests/headers.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {

namespace {

// The time for a refusal at the end of the hold to arrive.
constexpr Duration kHoldOverrun = std::chrono::seconds(1);
// Without an agent's confirmation, a request moves at most this often.
constexpr std::size_t kBacklogMovesMax = 2;
// A queued request is likelier to need another worker than a running one, so its body stays longer.
// But bodies that wait for one model's workers must not keep those of other models unread.
constexpr double kQueuedBodyPressureMax = 0.875;
// An agent keeps a body waiting for memory for 2 s, so these few take up whatever becomes free.
constexpr GatewayQueue::Window kMemoryWindow{.size = 16, .holding = GatewayQueue::Holding::kAlways};
// An agent that has neither refused a body nor reported on it by then has passed it to its engine.
constexpr Duration kMemoryRefusalLimit = std::chrono::seconds(3);

bool is_refusal_for(const Result<Answer>& answer, placement::Refusal::Cause cause) {
  return answer && placement::has_cause(answer->response.headers, cause);
}

bool is_missed_load(AttemptResult result) {
  return result == AttemptResult::kStillLoading || result == AttemptResult::kLoadFailed ||
         result == AttemptResult::kDeclined;
}

}  // namespace

Task<AttemptOrShortage> AgentDispatcher::attempt(WorkerQuery query, SteadyTime hold_end) {
  query.prompt = &exchange_.prompt;
  query.is_movable = exchange_.streams_first_token;
  query.preferences.takes_detours = std::exchange(is_first_attempt_, false);
  if (!may_ask_for_memory()) co_return std::unexpected(Shortage::kTurn);
  std::expected<Assignment, Shortage> chosen = choose_worker(query);
  if (!chosen) co_return std::unexpected(chosen.error());
  query.tried = failed_;
  const SteadyTime began = services_.clock.now();
  std::optional<Assignment> assignment(*std::move(chosen));
  std::optional<Result<Answer>> answer;
  while (!answer) {
    if (!takes_turn(*assignment)) co_return wait_or_refuse(*std::move(assignment));
    SteadyTime end = hold_end + queued_time_;
    if (const std::optional<Duration> limit = assignment->detour_limit())
      end = std::min(end, services_.clock.now() + *limit);
    Sent sent = co_await send_watched(&*assignment, &query, end);
    if (!sent.move) {
      answer.emplace(std::move(sent.answer));
    } else if (!exchange_.can_send()) {
      answer.emplace(fail(Error::Kind::kUnavailable, "its body was dropped while it moved"));
    } else {
      exchange_.ticket.reset();
      left_.push_back(assignment->worker());
      // The new worker's download and load get a whole hold, since the request did not need them.
      if (left_.back()->can_recall) {
        const SteadyTime new_end = services_.clock.now() + services_.shared.options.hold_limit;
        queued_time_ = std::max(queued_time_, new_end - hold_end);
      }
      assignment.emplace(*std::move(sent.move));
      assignment->set_result(AttemptResult::kInconclusive);
    }
  }
  if (exchange_.keep_alive) exchange_.keep_alive->trust_stage();
  if (*answer && (*answer)->response.headers.find(placement::kLoadHeader)) assignment->confirm();
  Attempt attempt =
      *answer ? interpret(**std::move(answer)) : failed_call(assignment->worker(), answer->error());
  const bool was_detour = assignment->detour_limit() && is_missed_load(attempt.result);
  excuse(attempt, was_detour, services_.clock.now() - began);
  if (attempt.result == AttemptResult::kAnswered) assignment->note_first_token();
  if (!attempt.lacks_memory) end_memory_wait();
  if (!is_final(attempt.result) && !attempt.lacks_memory) {
    exchange_.ticket.reset();
    // A slow download may still end before the request's turn comes elsewhere.
    if (!was_detour && std::ranges::count(failed_, attempt.worker) == 0)
      failed_.push_back(assignment->worker());
  }
  awaits_memory_ = attempt.lacks_memory;
  attempt.assignment.emplace(*std::move(assignment));
  co_return attempt;
}

Task<AgentDispatcher::Sent> AgentDispatcher::send_watched(Assignment* assignment,
                                                          const WorkerQuery* query,
                                                          SteadyTime hold_end) {
  const Worker& worker = *assignment->worker();
  const bool is_free = exchange_.response_tag.empty();
  const bool may_recall = is_free && worker.can_recall;
  const bool may_interrupt =
      is_free && !worker.can_recall && assignment->is_backlog() && left_.size() < kBacklogMovesMax;
  const bool needs_id = may_recall || (may_interrupt && worker.sheds_load);
  WatchedCall watched{services_,
                      exchange_,
                      background_,
                      *assignment,
                      *query,
                      needs_id ? fmt::format("{:016x}", services_.rng.next()) : "",
                      [this](Assignment copy) { start_copy(std::move(copy)); }};
  Async<Answer> call =
      send(*assignment, hold_end, may_recall ? placement::kRecallHeader : placement::kMoveHeader,
           watched.id);
  Sent sent;
  if (may_interrupt) {
    // The watch stops while the new worker's refusal could still be retried.
    BacklogWatch watch(std::move(watched), hold_end - kHoldOverrun);
    std::optional<Result<Answer>> ended =
        co_await interruptible(watch.interruption(), std::move(call));
    if (!ended) co_return Sent{.move = watch.take_move()};
    sent.answer = *std::move(ended);
  } else {
    std::optional<QueueWatch> watch;
    watch_ = may_recall ? &watch.emplace(std::move(watched), left_) : nullptr;
    sent.answer = co_await std::move(call);
    watch_ = nullptr;
    if (watch && is_refusal_for(sent.answer, placement::Refusal::Cause::kRecalled)) {
      if (std::optional<Assignment> move = watch->take_move()) sent.move.emplace(*std::move(move));
    }
  }
  memory_timer_.pause();
  if (sent.answer) {
    http::Response& response = sent.answer->response;
    exchange_.record.read_waits(response.headers);
    if (response.status >= 400) queued_time_ += queued_time(response.headers);
  }
  co_return sent;
}

// The gateway keeps a body only while that leaves room to read those of other models.
void AgentDispatcher::excuse(Attempt& attempt, bool was_detour, Duration took) {
  attempt.lacks_memory =
      attempt.answer &&
      placement::has_cause(attempt.answer->response.headers, placement::Refusal::Cause::kMemory) &&
      exchange_.can_send() &&
      (awaits_memory_ || exchange_.body_memory.pressure() < kQueuedBodyPressureMax);
  const bool was_stopped = attempt.result == AttemptResult::kDied && attempt.worker->is_terminating;
  if (!attempt.lacks_memory && !was_stopped && !was_detour) return;
  attempt.result = AttemptResult::kRefused;
  attempt.answer.reset();
  std::string_view cause = was_stopped ? "was stopped" : "has no memory for it";
  if (was_detour && !attempt.lacks_memory) cause = "could not load a further copy in time";
  attempt.cause = fmt::format("{} {}", peer_name(attempt.worker.get()), cause);
  queued_time_ = took;
}

// The request keeps its ticket until an agent has read its body.
bool AgentDispatcher::may_ask_for_memory() {
  if (!awaits_memory_ || exchange_.ticket) return true;
  placement::FairQueue::Request request = queue_request();
  request.adapter.clear();
  request.has_waited = true;
  exchange_.ticket = std::make_unique<GatewayQueue::Ticket>(
      services_, exchange_.target.base->memory_queue(), std::move(request), kMemoryWindow);
  return exchange_.ticket->has_turn();
}

void AgentDispatcher::end_memory_wait() {
  if (std::exchange(awaits_memory_, false)) exchange_.ticket.reset();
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
  if (!awaits_memory_) exchange_.ticket.reset();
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

Async<Answer> AgentDispatcher::send(const Assignment& assignment, SteadyTime hold_end,
                                    std::string_view id_header, std::string id) {
  const WorkerPtr& worker = assignment.worker();
  http::Request request = prepare(*worker, time_until(hold_end));
  if (assignment.is_loading()) add_load_hints(request.headers, exchange_.target, *worker);
  if (!id.empty()) request.headers.add(std::string(id_header), std::move(id));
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
  if (awaits_memory_) {
    exchange_.record.set_stage(placement::Stage::kQueued);
    memory_timer_.arm(kMemoryRefusalLimit, [this] {
      end_memory_wait();
      note_stage(reported_.value_or(placement::Stage::kAtEngine));
    });
  }
  return services_.upstream.call_worker(worker, std::move(request), this);
}

// An agent reports nothing about a request that does not wait.
void AgentDispatcher::on_sent() {
  is_sent_ = true;
  note_stage(reported_.value_or(placement::Stage::kAtEngine));
}

// An agent also holds a request whose body it is still reading.
void AgentDispatcher::note_stage(placement::Stage stage) {
  if (awaits_memory_) return;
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
  if (stage != placement::Stage::kHeld) {
    end_memory_wait();
    memory_timer_.pause();
  }
  note_stage(stage);
  if (watch_ != nullptr) watch_->on_stage(stage);
  if (exchange_.keep_alive) exchange_.keep_alive->trust_stage();
  if (!is_sent_ || stage == placement::Stage::kHeld) return;
  // A detour's download may yet fail, and the request must then go to the loaded copy.
  if (stage == placement::Stage::kQueued && assignment_->detour_limit()) return;
  exchange_.drop_body_above(stage == placement::Stage::kQueued ? kQueuedBodyPressureMax
                                                               : http::kSpareBodyPressureMax);
}

http::Request AgentDispatcher::prepare(const Worker& worker, Duration hold) const {
  http::Request request = upstream_request();
  add_carry_headers(request.headers, exchange_.target, Fetch::kAllowed, hold);
  add_tenant_headers(request.headers, exchange_.tenant.get());
  if (!exchange_.tenant) add_client_keys(request.headers, exchange_.request.headers);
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

Attempt AgentDispatcher::interpret(Answer answer) const {
  const Reading reading = read_agent_answer({.status = answer.response.status,
                                             .headers = answer.response.headers,
                                             .body = answer.start,
                                             .is_for_adapter = exchange_.target.model != nullptr,
                                             .operation = exchange_.route->operation});
  Attempt attempt{.result = reading.result, .worker = answer.worker};
  if (placement::has_cause(answer.response.headers, placement::Refusal::Cause::kDiskFull))
    attempt.cause = peer_name(answer.worker.get()) + " has no room in its adapter cache";
  if (reading.is_for_client) attempt.answer.emplace(std::move(answer));
  return attempt;
}

}  // namespace dynamod::gateway
