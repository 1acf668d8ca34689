#include "gateway/attempts/attempts.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/count_guard.h"
#include "gateway/folders/folder_target.h"
#include "gateway/requests/targets.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kHoldPauseMin = std::chrono::milliseconds(10);
constexpr Duration kHoldPauseMax = std::chrono::milliseconds(250);
// A flood that fills the hold leaves this much room to the keys that have few requests.
constexpr std::size_t kHeldReserve = 256;
constexpr std::uint64_t kSmallTenantMax = 16;
constexpr double kHoldJitter = 0.2;
constexpr Duration kMemoryPause = std::chrono::milliseconds(100);
// A worker that replaces its copy in place may report none for a moment.
constexpr Duration kStrandedAfter = std::chrono::milliseconds(500);
// A request for stopped workers waits this long for the operator, which may be restarting.
constexpr Duration kWakeOrderLimit = std::chrono::minutes(2);
// A request tries at most this many workers before it pauses.
constexpr std::size_t kWorkersTriedMax = 8;
// The best workers come first, so asking more of them would only multiply the flood.
constexpr unsigned kOverloadedWorkersMax = 2;

// Blames a worker for a failure if another worker has answered the same request. After a failed
// load, the other must have loaded the adapter too: a copy that it already had proves nothing.
Verdict verdict_on(const Assignment& failed, const Assignment& answering) {
  const bool is_comparable = is_broken(failed.result()) || answering.needed_load();
  return is_comparable && failed.worker() != answering.worker() ? Verdict::kWorkersFault
                                                                : Verdict::kUnproven;
}

// The operator replaces the lost files of a model that follows its source, unless it has declined
// the present ones.
bool awaits_present_files(const Model& model) {
  return model.has_interval && model.declined_revision.empty() &&
         model.failure.view() == to_string(lora::EndpointReason::kSourceChanged);
}

Async<> wait_in_queue(GatewayQueue::Ticket* ticket, Duration limit) {
  (void)co_await ticket->wait(limit);
  co_return Result<>();
}

Task<AttemptOrShortage> no_attempt() {
  co_return std::unexpected(Shortage::kWorkers);
}

}  // namespace

Attempts::Attempts(DispatchServices& services, Exchange& exchange, Dispatcher& dispatcher)
    : services_(services),
      exchange_(exchange),
      dispatcher_(dispatcher),
      source_(services, exchange),
      began_at_(services.clock.now()),
      deadline_(began_at_ + services.shared.options.hold_limit),
      pause_(kHoldPauseMin) {}

Task<Answer> Attempts::run() {
  for (;;) {
    if (services_.shared.is_cutting) co_return error_or(not_ready("stopping"));
    // This comes before the attempt, because a worker may still have a copy that was loaded on
    // demand.
    if (const ModelPtr& model = exchange_.target.model; model && model->is_scaled_to_zero)
      co_return error_or(scaled_to_zero(*model));
    const SteadyTime began = services_.clock.now();
    auto next = may_attempt() ? dispatcher_.attempt(next_query(), hold_end()) : no_attempt();
    AttemptOrShortage attempt = co_await std::move(next);
    if (attempt) source_.read(*attempt);
    const bool has_failed = attempt && !is_final(attempt->result);
    exchange_.record.end_attempt(has_failed ? rule_of(attempt->result).word : "");
    if (attempt && !has_failed) co_return accept(*std::move(attempt));
    extend_hold(attempt, began);
    std::optional<Answer> end;
    if (attempt) {
      const bool has_alternatives = attempt->worker != nullptr;
      note_failure(*std::move(attempt));
      if (policy_.reached_limit() != RetryPolicy::Limit::kNone) co_return give_up();
      if (!exchange_.can_send()) co_return error_or(cannot_resend(cause_));
      if (!has_alternatives && may_fall_back() && services_.clock.now() >= hold_end()) {
        end = co_await on_shortage(Shortage::kWorkers);
      } else if (!has_alternatives) {
        end = co_await pause(true);
      }
    } else if (attempt.error() == Shortage::kTurn) {
      end = co_await wait_for_turn();
    } else {
      end = co_await on_shortage(attempt.error());
    }
    if (!end) end = refresh_target();
    if (end) co_return *std::move(end);
  }
}

bool Attempts::may_attempt() {
  return exchange_.target.is_accepted() && !policy_.is_revoked() && !source_.delays_attempt() &&
         tried_.size() < kWorkersTriedMax && overloaded_.size() < kOverloadedWorkersMax;
}

WorkerQuery Attempts::next_query() const {
  WorkerQuery query = policy_.query();
  query.tried = tried_;
  if (exchange_.tenant) query.tenant = std::hash<std::string>()(exchange_.tenant->name) | 1U;
  query.response_tag = exchange_.response_tag;
  if (exchange_.needs_salt())
    query.salted = SaltedRequest{exchange_.route, exchange_.is_beam_search};
  // The stable version is better than a canary on a sick worker.
  if (may_fall_back())
    query.preferences.worst = std::min(query.preferences.worst, Standing::kNoLoads);
  return query;
}

// A request that may fall back leaves half of its hold to the stable version.
SteadyTime Attempts::hold_end() const {
  return may_fall_back() ? deadline_ - (services_.shared.options.hold_limit / 2) : deadline_;
}

// Ends the loop with a final attempt. The assignment moves into an unfinished answer, so that the
// request counts towards its worker's load until the last byte.
Answer Attempts::accept(Attempt attempt) {
  DYN_ASSERT(attempt.answer);
  Answer answer = *std::move(attempt.answer);
  if (!attempt.assignment) return answer;
  if (attempt.result == AttemptResult::kAnswered) {
    for (Assignment& failed : unjudged_) failed.judge(verdict_on(failed, *attempt.assignment));
    // A frozen engine still counts tokens and returns stored responses.
    if (inference::runs_model(exchange_.route->operation))
      attempt.assignment->set_result(attempt.result);
  }
  if (answer.rest) answer.assignments.push_back(*std::move(attempt.assignment));
  return answer;
}

// The time in an engine or in its agent's queue was not spent waiting for a worker. A peer that has
// dropped the connection may be restarting, which gets a whole hold.
void Attempts::extend_hold(const AttemptOrShortage& attempt, SteadyTime began) {
  const SteadyTime now = services_.clock.now();
  const Duration queued = std::min(dispatcher_.take_queued_time(), now - began);
  queued_ += queued;
  if (!attempt || !is_broken(attempt->result)) {
    deadline_ += queued;
    return;
  }
  deadline_ =
      attempt->answer ? deadline_ + (now - began) : now + services_.shared.options.hold_limit;
}

// A whole hold is left when waking ends, for the adapter's load.
void Attempts::extend_hold_for_waking() {
  const BaseDemand& demand = exchange_.target.base->demand();
  if (!demand.awaits_waking()) return;
  const GatewayOptions& options = services_.shared.options;
  const SteadyTime now = services_.clock.now();
  if (demand.idle_state == kinds::IdleState::kIdle && now - began_at_ >= kWakeOrderLimit) return;
  exchange_.record.note_waking(now);
  const Duration hold = std::max(options.hold_limit, 2 * kHoldPauseMax);
  deadline_ = std::max(deadline_, std::min(now + hold, began_at_ + options.answer_limit));
}

ApiError Attempts::hold_error() const {
  const Target& target = exchange_.target;
  const kinds::IdleState state = target.base->demand().idle_state;
  if (state == kinds::IdleState::kAwake || target.base->usable() > 0)
    return hold_ended(target.name(), services_.shared.options.hold_limit, cause_);
  return hold_ended(target.name(),
                    std::chrono::floor<std::chrono::seconds>(services_.clock.now() - began_at_),
                    state == kinds::IdleState::kIdle
                        ? "its workers are idle, and the operator has not started them"
                    : state == kinds::IdleState::kWakeFailed
                        ? "its workers were idle and fail to start, which `dynamod why` explains"
                        : "its workers were idle, and are still starting or waiting for a GPU");
}

// Reports a failure to the policy and the fleet, and keeps the best error so far for the client.
void Attempts::note_failure(Attempt attempt) {
  const AttemptResult result = attempt.result;
  const ResultRule& rule = rule_of(result);
  policy_.note(result);
  lacks_memory_ = lacks_memory_ || attempt.lacks_memory;
  services_.request_metrics.count_failed_attempt(result);
  cause_ = std::move(attempt.cause);
  if (cause_.empty()) cause_ = fmt::format("{} {}", peer_name(attempt.worker.get()), rule.cause);
  if (attempt.assignment) {
    attempt.assignment->set_result(result);
    attempt.assignment->finish();
    if (needs_verdict(result)) unjudged_.push_back(*std::move(attempt.assignment));
  }
  if (attempt.answer && placement::is_overload_refusal(attempt.answer->response.headers)) {
    overloaded_.push_back(attempt.worker);
  } else {
    forget_overload();
  }
  if (attempt.worker) {
    tried_.push_back(std::move(attempt.worker));
    if (attempt.answer) std::swap(tried_[spent_++], tried_.back());
  }
  if (attempt.answer && (!error_ || rule.rank >= rule_of(error_result_).rank)) {
    error_ = std::move(attempt.answer);
    error_result_ = result;
  }
}

bool Attempts::is_refused_for_overload() const {
  return error_ && placement::is_overload_refusal(error_->response.headers);
}

// A refusal for overload is true only for a moment, so its worker is asked again after a failure or
// a pause.
void Attempts::forget_overload() {
  for (const WorkerPtr& worker : std::exchange(overloaded_, {}))
    spent_ -= std::erase(tried_, worker);
  if (is_refused_for_overload()) error_.reset();
}

// A request that may have crashed two engines also tells the client's SDK not to retry it, because
// each retry could crash two more.
Answer Attempts::give_up() {
  const RetryPolicy::Limit limit = policy_.reached_limit();
  if (!is_broken(error_result_)) error_.reset();
  if (limit == RetryPolicy::Limit::kDenials) return error_or(gateway_denied(cause_));
  if (limit == RetryPolicy::Limit::kBreaks) return error_or(upstream_failed(cause_));
  services_.log.warning(
      "An engine dropped one request or stalled on it twice; it is not sent again",
      {{"model", exchange_.target.name()}, {"client", exchange_.request.peer}, {"last", cause_}});
  Answer answer = error_or(engines_died(cause_));
  answer.response.headers.set("x-should-retry", "false");
  return answer;
}

Answer Attempts::error_or(const ApiError& own) {
  return error_ ? *std::move(error_) : Answer{respond(exchange_.api(), own)};
}

// No worker can take the request now. It falls back to the stable version, fails if waiting cannot
// help, or is held.
Task<std::optional<Answer>> Attempts::on_shortage(Shortage shortage) {
  if (std::exchange(lacks_memory_, false)) co_return co_await wait_for_memory();
  if (exchange_.needs_salt() && !services_.shared.options.frontend) {
    const SaltedRequest request{exchange_.route, exchange_.is_beam_search};
    if (const auto obstacle = exchange_.target.base->isolation_obstacle(request))
      co_return error_or(path_not_isolated(exchange_.route->path, obstacle->engine, obstacle->gap));
  }
  // An engine's error is the canary's answer: it is what a canary is there to show. But if another
  // worker could not load the canary, the error may be the first worker's own.
  const bool is_canarys_error =
      error_ && error_result_ == AttemptResult::kBroken && !policy_.has_missed_load();
  // Overload and idling affect both versions alike, so that their error rates stay comparable.
  const BasePtr& base = exchange_.target.base;
  // Dynamo's frontend can serve only some time after the first worker is usable.
  const bool may_lag = services_.shared.options.frontend && !policy_.has_missed_load();
  const bool awaits_workers = base->demand().awaits_waking() && (base->usable() == 0 || may_lag);
  if (may_fall_back() && !is_canarys_error && !is_refused_for_overload() && !awaits_workers) {
    exchange_.record.fail_canary();
    exchange_.target.choice = VersionChoice::kStable;
    co_return std::nullopt;
  }
  if (error_ && !source_.is_outdated() && !policy_.waits_despite_error(shortage))
    co_return std::move(error_);
  if (cause_.empty() && !exchange_.response_tag.empty()) {
    cause_ = "the worker that stores the response is not ready for it";
  }
  const std::optional<LookupResult> lookup = source_.look_up();
  if (lookup) {
    if (lookup->error) co_return Answer{respond(exchange_.api(), *lookup->error)};
    cause_ = lookup->cause;
  } else if (!exchange_.target.is_accepted()) {
    cause_ = "the operator has not accepted it yet, which needs a worker of its base model";
  }
  if (shortage == Shortage::kRetries) {
    cause_ = "a worker failed, and too many requests are being retried";
  } else if (const ModelPtr& model = exchange_.target.model; model && model->uri.empty()) {
    if (!model->failure.empty() && !lookup && !awaits_present_files(*model))
      co_return error_or(unusable_model(*model));
  }
  if (stays_stranded(shortage)) co_return error_or(stranded_response(exchange_.target.name()));
  co_return co_await pause(!tried_.empty());
}

bool Attempts::stays_stranded(Shortage shortage) {
  const SteadyTime now = services_.clock.now();
  const SteadyTime since = std::exchange(stranded_since_, std::nullopt).value_or(now);
  if (shortage == Shortage::kStranded) stranded_since_ = since;
  return stranded_since_ && now - since >= kStrandedAfter;
}

std::size_t& Attempts::held_count() const {
  return exchange_.target.is_placeholder() ? services_.held_placeholders : services_.held;
}

bool Attempts::has_room_to_hold() const {
  const bool is_small = exchange_.tenant && exchange_.record.earlier_requests() < kSmallTenantMax;
  return held_count() < kHeldRequestsMax + (is_small ? kHeldReserve : 0);
}

// Waits in a GatewayQueue. That time does not count towards the hold limit.
Task<std::optional<Answer>> Attempts::wait_for_turn() {
  const SteadyTime began = services_.clock.now();
  const BasePtr base = exchange_.target.base;
  const CountGuard held(base->demand().held);
  exchange_.record.set_stage(placement::Stage::kQueued);
  const Result<> waited = co_await services_.upstream.until_cut(
      wait_in_queue(exchange_.ticket.get(), services_.shared.options.answer_limit));
  exchange_.record.set_stage(placement::Stage::kHeld);
  deadline_ += services_.clock.now() - began;
  queued_ += services_.clock.now() - began;
  if (!waited || exchange_.ticket->has_turn()) co_return std::nullopt;
  co_return error_or(too_many_held());
}

// Every worker that could take the request has been tried, and at least one only lacked memory.
Task<std::optional<Answer>> Attempts::wait_for_memory() {
  const Duration limit = services_.shared.options.answer_limit;
  if (queued_ >= limit) co_return error_or(turn_timed_out(limit));
  exchange_.record.set_stage(placement::Stage::kQueued);
  co_await services_.clock.sleep_for(kMemoryPause);
  deadline_ += kMemoryPause;
  queued_ += kMemoryPause;
  tried_.resize(spent_);
  forget_overload();
  policy_.note_pause();
  co_return std::nullopt;
}

// Holds the request until the router wakes it. It also wakes by itself, with a backoff, because
// time alone can make a breaker allow a trial or a slot become idle.
Task<std::optional<Answer>> Attempts::pause(bool has_failed) {
  // The gateway of `dynamod serve` stops together with its workers, so they will never wake.
  if (services_.shared.is_draining && services_.shared.options.awaits_models &&
      exchange_.target.base->demand().awaits_waking() && exchange_.target.base->usable() == 0)
    co_return error_or(not_ready("stopping"));
  extend_hold_for_waking();
  const Duration left = hold_end() - services_.clock.now();
  if (left <= Duration::zero()) co_return error_or(hold_error());
  if (!has_room_to_hold()) co_return error_or(too_many_held());
  const CountGuard held(held_count());
  const BasePtr base = exchange_.target.base;
  const CountGuard held_for_base(base->demand().held);
  if (base->usable() == 0) base->demand().lacked_workers_at = services_.clock.now();
  const Duration longest =
      std::min({left, services_.rng.jitter(pause_, kHoldJitter), source_.pause_limit()});
  // After a failed attempt the pause is a backoff, which no change shortens.
  Duration shortest = has_failed ? longest : std::min(longest, kHoldPauseMin);
  // A wake-up during that sleep is lost, and a model's acceptance causes only one.
  if (!exchange_.target.is_accepted()) shortest = Duration::zero();
  if (shortest > Duration::zero()) co_await services_.clock.sleep_for(shortest);
  if (longest > shortest)
    co_await services_.shared.router.held().wait(services_, exchange_.target.name(),
                                                 longest - shortest);
  pause_ = std::min(2 * pause_, kHoldPauseMax);
  tried_.resize(spent_);
  forget_overload();
  policy_.note_pause();
  co_return std::nullopt;
}

std::optional<Answer> Attempts::refresh_target() {
  Target& target = exchange_.target;
  std::expected<Target, ApiError> current =
      find_again(services_.shared.router, exchange_.tenant.get(), target);
  // A model from a folder may not exist yet, or may have been deleted to make room.
  if (!current && target.model && target.model->is_from_folder &&
      target.choice != VersionChoice::kForcedCanary) {
    current = find_or_placeholder(services_.shared, exchange_.tenant.get(), target.name());
  }
  if (!current) return Answer{respond(exchange_.api(), current.error())};
  // Failures say nothing about another version.
  if (target.model && current->model && target.model->version != current->model->version) {
    // A first load adds the digest, and replaces nothing.
    if (exchange_.keep_alive && exchange_.keep_alive->is_committed_to_version() &&
        !target.model->version.is_served_by(current->model->version))
      return error_or(version_replaced(target.name()));
    policy_.note_new_version();
    source_.note_new_version();
    error_.reset();
    unjudged_.clear();
    tried_.clear();
    spent_ = 0;
    overloaded_.clear();
  }
  target = *std::move(current);
  exchange_.record.set_version(target);
  return std::nullopt;
}

}  // namespace dynamod::gateway
