#include "gateway/frontend/frontend_dispatcher.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "gateway/attempts/agent_answer.h"
#include "gateway/frontend/frontend_fleet.h"
#include "gateway/requests/headers.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/inference/aborted_answer.h"
#include "protocol/inference/event_framer.h"
#include "protocol/inference/stream_events.h"
#include "protocol/lora/source_terms.h"
#include "protocol/placement/refusal.h"
#include "protocol/placement/stage.h"
#include "protocol/worker/frontend_api.h"

namespace dynamod::gateway {

namespace {

constexpr std::string_view kDecodePinHeader = "x-worker-instance-id";
constexpr std::string_view kPrefillPinHeader = "x-prefill-instance-id";
// Newer frontends also know these spellings, which a client may use.
constexpr std::string_view kNewDecodePinHeader = "x-dynamo-worker-instance-id";
constexpr std::string_view kNewPrefillPinHeader = "x-dynamo-prefill-instance-id";

// With this many redraws for each generation, fewer than one request in 10^8 misses every draw.
constexpr std::size_t kRedrawsMax = 20;
// A frontend that is busy with a new generation refuses every pin, and must get time to catch up.
constexpr std::size_t kRedrawsPerPause = 4;
// A pin is refused before any worker has the request, so a later 500 is a worker's failure.
constexpr Duration kPinRefusalLimit = std::chrono::seconds(5);
// The frontends that refuse with 500 build a route for each adapter of a new generation, which can
// take many seconds. With their pauses, this many redraws last about 15 s.
constexpr std::size_t kSlowRedrawsMax = 256;
constexpr unsigned kFreeDiscardsMax = 3;

bool is_served_for_every_adapter(inference::Operation operation) {
  return operation == inference::Operation::kChat ||
         operation == inference::Operation::kCompletions;
}

// In these operations `model` alone selects no adapter, and no agent adds the field that does.
bool ignores_model(inference::Operation operation) {
  using enum inference::Operation;
  return operation == kNative || operation == kVertex || operation == kOllama ||
         operation == kInvocations;
}

bool is_pinned(const Assignment& holder, Pins pins) {
  return pins == Pins::kAll ||
         (pins == Pins::kPrefill && holder.worker()->pod.role == Role::kPrefill);
}

// A frontend that has refused the pins gets none next. One that may have chosen a worker without
// the adapter gets them; see engines::Behavior::kMayForgetHolders.
Steering steering_after(const FrontendAnswer& answer, FrontendVerdict verdict) {
  if (answer.pins == Pins::kAll)
    return verdict == FrontendVerdict::kDoubtful ? Steering::kNever : Steering::kIfInDoubt;
  return answer.status == 400 ? Steering::kAlways : Steering::kIfInDoubt;
}

// An agent answers /v1/ensure without knowing the client's API, so its error is made again.
ApiError error_of_refusal(const Target& target, const placement::Refusal& refusal) {
  using Kind = placement::Refusal::Kind;
  ApiError error{refusal.status(), std::string(refusal.code()), refusal.message};
  if (error.message.empty()) {
    error.message = fmt::format("A worker's agent refused to load `{}`.", target.name());
  }
  if (refusal.kind == Kind::kFailed && !is_passing_load_failure(refusal))
    error.retry = inference::Retry::kNever;
  if (refusal.kind == Kind::kLoading || refusal.kind == Kind::kBusy)
    error.retry_after = std::chrono::seconds(1);
  return error;
}

// Records that a request waits for a host slot, so that a stream gets its comments meanwhile.
class EnsureObserver final : public CallObserver {
 public:
  explicit EnsureObserver(RequestRecord& record) : record_(record) {}

  void on_sent() override {}

  [[nodiscard]] bool on_comment() override { return false; }

  void on_stage(placement::Stage stage) override {
    if (stage == placement::Stage::kQueued) return record_.set_stage(stage);
    record_.wait_for_load();
  }

 private:
  RequestRecord& record_;
};

// Without the URI, so that a report does not bring back a copy that was evicted meanwhile.
Async<> report_use(DispatchServices* services, Target target, WorkerPtr worker) {
  http::Request request = ensure_request(target, Fetch::kNever, Duration::zero());
  CO_CHECK(co_await services->upstream.call_worker(std::move(worker), std::move(request)));
  co_return Result<>();
}

}  // namespace

// During a rollout the frontend draws a generation of workers at random, and refuses a pin into
// another. No worker has seen such a request, so it is sent again without using the retry budget.
Task<AttemptOrShortage> FrontendDispatcher::attempt(WorkerQuery query, SteadyTime hold_end) {
  for (;;) {
    const std::size_t redraws = redraws_;
    AttemptOrShortage made = co_await attempt_once(query, hold_end);
    if (redraws_ == redraws || redraws_ % kRedrawsPerPause == 0 || !exchange_.can_send())
      co_return made;
    exchange_.record.end_attempt("refused");
    query.charge = Charge::kFree;
  }
}

Task<AttemptOrShortage> FrontendDispatcher::attempt_once(WorkerQuery query, SteadyTime hold_end) {
  const ModelPtr model = exchange_.target.model;
  if (model && ignores_model(exchange_.route->operation))
    co_return final_error(unknown_path(exchange_.route->path));
  const FrontendQuery asked = plan_query(query);
  queued_holders_.reset();
  FrontendPlan plan =
      plan_for_frontend(services_.shared.router, exchange_.target, asked, services_.clock);
  start_background(plan);
  if (!plan.rival_base.empty())
    co_return final_error(ambiguous_model(*model, exchange_.is_isolated() ? "" : plan.rival_base));
  if (!plan.conflicts.empty())
    co_return co_await clear_conflicts(std::move(plan.conflicts), hold_end);
  if (plan.shortage) co_return std::unexpected(*plan.shortage);

  for (Assignment& holder : plan.holders) {
    const bool lacks_digest = holder.worker()->has_versioned_names && plan.digest.empty();
    const bool is_distrusted = distrusts_holders_ && model && model->is_on_demand;
    if (model && (holder.is_loading() || lacks_digest || is_distrusted)) {
      std::expected<std::string, Attempt> digest = co_await ensure(holder.worker(), hold_end);
      if (!digest) co_return std::move(digest).error();
      if (lacks_digest) plan.digest = *std::move(digest);
    }
    holder.confirm();
    holder.set_result(AttemptResult::kInconclusive);
  }
  distrusts_holders_ = false;
  if (takes_turn(plan.fleet)) co_return co_await send(std::move(plan));
  if (const std::optional<Duration> patience = exchange_.ticket->overload())
    co_return Attempt{.answer = overload_answer(*patience)};
  queued_holders_ = std::move(plan.holders);
  co_return std::unexpected(Shortage::kTurn);
}

FrontendQuery FrontendDispatcher::plan_query(const WorkerQuery& query) const {
  const http::Headers& headers = exchange_.request.headers;
  const bool pins_prefill = headers.find(kPrefillPinHeader) || headers.find(kNewPrefillPinHeader);
  const bool pins_decode = headers.find(kDecodePinHeader) || headers.find(kNewDecodePinHeader);
  // An adapter's first failure may be an unload, so its retry is outside the budget.
  const bool is_free = query.charge == Charge::kRetry && exchange_.target.model && breaks_ == 1;
  return {.tried = query.tried,
          .holders = query.holders,
          .prompt = &exchange_.prompt,
          .caution = breaks_ > 0 ? Caution::kAfterFailure : Caution::kNormal,
          .charge = is_free || queued_holders_ ? Charge::kFree : query.charge,
          .mode = services_.shared.options.frontend_router_mode,
          .tenant = query.tenant,
          .steering = pins_prefill || pins_decode ? Steering::kNever : steering_,
          .has_own_prefill_pin = pins_prefill,
          .draw = services_.rng.next()};
}

bool FrontendDispatcher::takes_turn(const FrontendFleet& fleet) {
  if (exchange_.ticket || !inference::runs_model(exchange_.route->operation)) return true;
  placement::FairQueue::Request request = queue_request();
  request.has_caused_load = load_ != "hit";
  request.running_max = fleet.model_window;
  request.slots = std::max<std::size_t>(fleet.holders, 1);
  exchange_.ticket = std::make_unique<GatewayQueue::Ticket>(
      services_, exchange_.target.base->queue(), std::move(request),
      frontend_window(fleet, services_.shared.options));
  return exchange_.ticket->has_turn();
}

// An agent replaces the outdated copy, or without a URI unloads it. Its holdings then end the
// conflict. A worker of another base model must not load this adapter, so it is only awaited.
Task<Attempt> FrontendDispatcher::clear_conflicts(std::vector<WorkerPtr> workers,
                                                  SteadyTime hold_end) {
  for (const WorkerPtr& worker : workers) {
    if (exchange_.target.model->base != worker->pod.base) continue;
    std::expected<std::string, Attempt> ensured = co_await ensure(worker, hold_end);
    if (!ensured && ensured.error().result != AttemptResult::kRefused &&
        ensured.error().result != AttemptResult::kUnsent) {
      co_return std::move(ensured).error();
    }
  }
  co_return Attempt{.result = AttemptResult::kRefused,
                    .cause = fmt::format("worker {} still has other weights under this name",
                                         workers.front()->pod.name)};
}

Task<std::expected<std::string, Attempt>> FrontendDispatcher::ensure(WorkerPtr worker,
                                                                     SteadyTime hold_end) {
  http::Request request =
      ensure_request(exchange_.target, Fetch::kAllowed, time_until(hold_end + queued_time_));
  request.headers.add(std::string(placement::kReportStagesHeader),
                      std::string(placement::kStagesInBody));
  add_tenant_headers(request.headers, exchange_.tenant.get());
  add_load_hints(request.headers, exchange_.target, *worker);
  exchange_.record.wait_for_load();
  EnsureObserver observer(exchange_.record);
  const Result<Answer> answer =
      co_await services_.upstream.call_worker(worker, std::move(request), &observer);
  if (!answer) co_return std::unexpected(lost_call(worker, answer.error()));
  const http::Response& response = answer->response;
  queued_time_ += queued_time(response.headers);
  exchange_.record.wait_for_load();
  if (response.status == 200) {
    const std::string load = response.headers.get(placement::kLoadHeader);
    if (load != "hit") {
      if (load_ != "fetch") load_ = load;
      lag_start_ = services_.clock.now();
      was_doubtful_ = false;
    }
    const std::string digest = response.headers.get(placement::kDigestHeader);
    co_return lora::is_content_digest(digest) ? digest : "";
  }
  const auto refusal = placement::read_refusal(response.status, response.headers, answer->start);
  if (!refusal || refusal->word() == placement::kRefusalElsewhere) {
    co_return std::unexpected(
        Attempt{.result = AttemptResult::kRefused,
                .worker = worker,
                .cause = fmt::format("worker {} cannot load it now", worker->pod.name)});
  }
  Answer refused{respond(exchange_.api(), error_of_refusal(exchange_.target, *refusal))};
  refused.response.headers.set(placement::kRefusalHeader, std::string(refusal->word()));
  // A canary that has no other holder falls back to the stable version.
  const bool may_fall_back = exchange_.target.choice == VersionChoice::kCanary;
  co_return std::unexpected(
      Attempt{.result = may_fall_back ? AttemptResult::kDeclined : AttemptResult::kInconclusive,
              .answer = std::move(refused),
              .worker = worker});
}

// While an edit renames the base model, only one name may be served. So a request tries each.
std::string FrontendDispatcher::name_at_frontend(const FrontendPlan& plan) const {
  const Target& target = exchange_.target;
  if (target.model) return placement::versioned_name(target.name(), plan.digest);
  const std::vector<std::string> names = base_names();
  return names[name_index_ % names.size()];
}

// The likeliest name comes first.
std::vector<std::string> FrontendDispatcher::base_names() const {
  const BaseWorkers& base = *exchange_.target.base;
  std::vector<std::string> names = base.served_names();
  std::ranges::rotate(names, std::ranges::find(names, exchange_.target.name()));
  if (std::ranges::count(names, base.name()) == 0) names.push_back(base.name());
  return names;
}

http::Request FrontendDispatcher::prepare(const FrontendPlan& plan, const std::string& name) const {
  http::Splice renaming;
  if (const auto& field = exchange_.model_field; field && field->name != name)
    renaming = {field->offset, field->size, inference::encode_model(*exchange_.route, name)};
  http::Request request = upstream_request(std::move(renaming));
  for (const Assignment& holder : plan.holders) {
    if (!is_pinned(holder, plan.pins)) continue;
    const Worker& worker = *holder.worker();
    request.headers.set(worker.pod.role == Role::kPrefill ? kPrefillPinHeader : kDecodePinHeader,
                        std::to_string(worker.instance_id));
  }
  return request;
}

// A request that the frontend may not know what to do with keeps its body for the next attempt.
void FrontendDispatcher::on_sent() {
  exchange_.record.set_stage(placement::Stage::kAtEngine);
  if (!may_lag_ && !was_doubtful_) exchange_.drop_body_above(http::kSpareBodyPressureMax);
}

// Sends the request, and decides what the answer means. The same status can stand for a frontend
// that lags behind a load, a refused pin or a failed worker, so the plan helps to tell them apart.
Task<Attempt> FrontendDispatcher::send(FrontendPlan plan) {
  const Url frontend = *services_.shared.options.frontend;
  const Target& target = exchange_.target;
  plan.has_changed = plan.has_changed || load_ != "hit";
  may_lag_ = plan.has_changed || plan.has_generations || plan.fleet.generations == 0 || was_held_;
  std::map<std::uint64_t, bool> holders;
  const bool checks_workers =
      exchange_.asks_for_workers && !plan.fleet.has_agentless_worker && target.base->usable() > 0;
  if (checks_workers) holders = holding_instances(*target.base, *target.model);
  const std::string name = name_at_frontend(plan);
  http::Request request = prepare(plan, name);
  exchange_.record.begin_attempt("", request.headers);
  const SteadyTime began = services_.clock.now();
  Result<Answer> answer = co_await services_.upstream.call(frontend, std::move(request), this);
  if (!answer) co_return lost_call(nullptr, answer.error());

  const FrontendAnswer seen = describe(*answer, plan, services_.clock.now() - began);
  const FrontendVerdict verdict = read_frontend_answer(seen);
  if (seen.status == 404 || seen.says_not_ready) ++name_index_;
  // A stop may have cut a long answer, with any error. That must not use up the hold.
  if (seen.meets_stop && verdict != FrontendVerdict::kFinal)
    queued_time_ += services_.clock.now() - began;
  if (verdict == FrontendVerdict::kUnready) co_return hold();
  if (verdict == FrontendVerdict::kStopped) {
    steering_ = steering_after(seen, verdict);
    co_return try_again(seen.is_aborted ? 500 : seen.status);
  }
  if (verdict == FrontendVerdict::kRedraw) {
    ++redraws_;
    co_return Attempt{.result = AttemptResult::kRefused};
  }
  if (verdict != FrontendVerdict::kFinal) steering_ = steering_after(seen, verdict);
  if (verdict == FrontendVerdict::kBroken) {
    Attempt broken = note_break(*std::move(answer), std::move(plan));
    if (seen.is_aborted) broken.answer.reset();
    co_return broken;
  }
  if (verdict == FrontendVerdict::kDoubtful) {
    was_doubtful_ = true;
    co_return try_again(seen.status);
  }
  if (verdict == FrontendVerdict::kLagging) {
    std::optional<Attempt> waited = co_await wait_for_frontend(seen);
    if (waited) co_return *std::move(waited);
    if (seen.status == 500) co_return note_break(*std::move(answer), std::move(plan));
  }
  if (checks_workers && !came_from_holders(*answer, std::move(holders))) {
    steering_ = Steering::kAlways;
    Attempt refused{.result = AttemptResult::kRefused,
                    .cause = "Dynamo's frontend sends it to a worker that does not hold it"};
    // A long answer must not use up the time for its repetition.
    if (++discards_ <= kFreeDiscardsMax) queued_time_ += services_.clock.now() - began;
    co_return refused;
  }
  if (seen.status >= 300) plan.pins = Pins::kNone;  // it says nothing about a worker
  answer->has_other_name = name != target.name();
  co_return accept(*std::move(answer), std::move(plan));
}

FrontendAnswer FrontendDispatcher::describe(const Answer& answer, const FrontendPlan& plan,
                                            Duration took) const {
  const http::Response& response = answer.response;
  const bool is_stream = response.status == 200 && inference::is_event_stream(response.headers);
  const int status = is_stream ? inference::status_of_events(answer.start) : response.status;
  const bool refuses_with_500 = engines::dynamo_lacks(services_.shared.options.frontend_version,
                                                      engines::Behavior::kRefusesUnknownPins);
  const auto format = is_stream ? inference::AnswerFormat::kEvents : inference::AnswerFormat::kJson;
  return {.status = status,
          .is_aborted = status < 300 &&
                        inference::is_aborted(exchange_.route->operation, format, answer.start),
          .is_for_adapter = exchange_.target.model != nullptr,
          .has_versioned_name = plan.may_be_versioned,
          .has_prefill = plan.holders.size() > 1,
          .has_changed = plan.has_changed,
          .pins = plan.pins,
          .was_doubtful = was_doubtful_,
          .says_not_ready = status == 503 && worker::says_not_ready(answer.start),
          .lacks_workers = plan.fleet.generations == 0,
          .meets_stop = exchange_.target.base->worker_stopped_at().load() >=
                        services_.clock.now() - took - kFrontendLagLimit,
          .may_refuse_pin =
              status == 400 || (status == 500 && refuses_with_500 && took < kPinRefusalLimit),
          .may_redraw =
              plan.has_generations &&
              redraws_ < (status == 500 ? kSlowRedrawsMax : kRedrawsMax * plan.fleet.generations)};
}

// When an adapter's last holder in a generation leaves, the frontend uses any worker for a moment.
// It also replaces a chosen worker that has just left, and still names that one. So a worker must
// hold the adapter both before and after its answer.
bool FrontendDispatcher::came_from_holders(const Answer& answer,
                                           std::map<std::uint64_t, bool> before) const {
  std::map<std::uint64_t, bool> after =
      holding_instances(*exchange_.target.base, *exchange_.target.model);
  return std::ranges::all_of(worker::answering_instances(answer.start), [&](std::uint64_t id) {
    // An agent that does not know its worker's ID reports 0.
    return before.contains(id) ? before[id] && after[id] : before[0];
  });
}

// The next attempt avoids the pinned workers while their failures await a verdict.
Attempt FrontendDispatcher::note_break(Answer answer, FrontendPlan plan) {
  ++breaks_;
  distrusts_holders_ = true;
  for (Assignment& holder : plan.holders) {
    if (!is_pinned(holder, plan.pins)) continue;
    holder.set_result(AttemptResult::kBroken);
    holder.finish();
    unjudged_.push_back(std::move(holder));
  }
  return {.result = AttemptResult::kBroken, .answer = std::move(answer)};
}

Attempt FrontendDispatcher::accept(Answer answer, FrontendPlan plan) {
  http::Headers& headers = answer.response.headers;
  if (exchange_.target.model && !plan.holders.empty()) headers.set(placement::kLoadHeader, load_);
  if (!plan.digest.empty()) headers.set(placement::kDigestHeader, plan.digest);
  for (Assignment& holder : plan.holders) {
    if (is_pinned(holder, plan.pins)) holder.set_result(AttemptResult::kAnswered);
  }
  if (plan.pins == Pins::kAll) {
    headers.set(placement::kWorkerHeader, plan.holders.front().worker()->pod.name);
    if (breaks_ > 0 || (steering_ == Steering::kAlways && !plan.has_changed))
      exchange_.target.base->pin_helped_at() = services_.clock.now();
    for (Assignment& failed : unjudged_) {
      const bool has_answered =
          std::ranges::count(plan.holders, failed.worker(), &Assignment::worker) > 0;
      failed.judge(has_answered ? Verdict::kUnproven : Verdict::kWorkersFault);
    }
  }
  answer.assignments = std::move(plan.holders);
  return {.answer = std::move(answer)};
}

// Retries while the frontend may still be learning the model's name. The limit makes a name that it
// will never know end in an error.
Task<std::optional<Attempt>> FrontendDispatcher::wait_for_frontend(FrontendAnswer answer) {
  const ModelPtr model = exchange_.target.model;
  const SteadyTime now = services_.clock.now();
  if (model && !model->is_on_demand && !model->has_ready_endpoint && !answer.has_versioned_name) {
    if (!model->failure.empty()) co_return final_error(unusable_model(*model));
    lag_start_.reset();
    co_return try_again(answer.status);
  }
  // On other paths a 404 may mean that the frontend lacks the API.
  const bool has_api = is_served_for_every_adapter(exchange_.route->operation);
  const bool awaits_name = has_api && (answer.status == 404 || answer.status == 503);
  Duration limit =
      answer.has_versioned_name && awaits_name ? kVersionedLagLimit : kFrontendLagLimit;
  if (!model && !has_api && !was_held_) limit = Duration::zero();
  lag_start_ = lag_start_.value_or(now);
  if (now - *lag_start_ < limit) co_return try_again(answer.status);
  if (answer.status != 404) co_return std::nullopt;
  // A frontend is ready before it has fetched the tokenizer, and answers 404 to everything then.
  const bool has_name = co_await choose_listed_name();
  if (!has_name) co_return hold();
  // The list is newer than the 404, so the frontend may have finished its start in between.
  if ((was_held_ || (!model && has_api)) && !std::exchange(has_seen_base_, true)) {
    if (model) lag_start_.reset();
    co_return try_again(answer.status);
  }
  if (!model || !has_api) co_return std::nullopt;
  if (exchange_.target.choice == VersionChoice::kCanary) co_return try_again(answer.status);
  co_return final_error(unknown_to_frontend(model->name));  // SDKs do not retry a 404
}

Task<bool> FrontendDispatcher::choose_listed_name() {
  const Url frontend = *services_.shared.options.frontend;
  http::Request request{.method = "GET", .target = std::string(worker::kServedModelsPath)};
  const Result<Answer> answer =
      co_await services_.upstream.call(frontend, std::move(request), nullptr);
  const auto served = answer ? worker::parse_served_names(answer->start) : std::nullopt;
  if (!served) co_return true;
  const std::vector<std::string> names = base_names();
  const auto listed =
      std::ranges::find_if(names, [&](const std::string& name) { return served->contains(name); });
  if (listed == names.end()) co_return false;
  name_index_ = static_cast<std::size_t>(listed - names.begin());
  co_return true;
}

Attempt FrontendDispatcher::hold() {
  was_held_ = true;
  lag_start_.reset();
  return {.result = AttemptResult::kRefused,
          .cause = "Dynamo's frontend is starting or stopping, or lacks a worker of some role"};
}

Attempt FrontendDispatcher::try_again(int status) {
  distrusts_holders_ = true;
  return {.result = AttemptResult::kRefused,
          .cause = fmt::format("Dynamo's frontend answers {}", status)};
}

// Neither the frontend nor an agent's load is an engine that holds the request.
Attempt FrontendDispatcher::lost_call(WorkerPtr worker, const Error& error) const {
  Attempt attempt = failed_call(std::move(worker), error);
  if (attempt.result == AttemptResult::kDied) attempt.result = AttemptResult::kBroken;
  return attempt;
}

void FrontendDispatcher::start_background(FrontendPlan& plan) {
  for (Assignment& copy : plan.extra_copies) start_copy(std::move(copy));
  plan.extra_copies.clear();
  for (const WorkerPtr& worker : plan.use_reports) {
    if (background_.size() >= kBackgroundCallsMax) break;
    background_.spawn("report use", report_use(&services_, exchange_.target, worker));
  }
}

}  // namespace dynamod::gateway
