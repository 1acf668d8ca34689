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

// A frontend that is busy with a new generation refuses every pin, and must get time to catch up.
constexpr std::size_t kRedrawsPerPause = 4;
// A pin is refused before any worker has the request, so a later 500 is a worker's failure.
constexpr Duration kPinRefusalLimit = std::chrono::seconds(5);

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

AdapterState state_of(const Model* model) {
  if (model == nullptr || model->is_on_demand || model->has_ready_endpoint)
    return AdapterState::kAvailable;
  return model->failure.empty() ? AdapterState::kLoading : AdapterState::kFailed;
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

// A canary that has no other holder falls back to the stable version.
AttemptResult result_of_refusal(const Target& target, const placement::Refusal& refusal) {
  if (target.choice == VersionChoice::kCanary) return AttemptResult::kDeclined;
  return may_load_elsewhere(refusal) ? AttemptResult::kLoadFailed : AttemptResult::kInconclusive;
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
    const std::size_t redraws = memory_.redraws;
    AttemptOrShortage made = co_await attempt_once(query, hold_end);
    if (memory_.redraws == redraws || memory_.redraws % kRedrawsPerPause == 0 ||
        !exchange_.can_send())
      co_return made;
    exchange_.record.end_attempt("refused");
    query.charge = Charge::kFree;
  }
}

Task<AttemptOrShortage> FrontendDispatcher::attempt_once(WorkerQuery query, SteadyTime hold_end) {
  const ModelPtr model = exchange_.target.model;
  if (model && ignores_model(exchange_.route->operation))
    co_return final_error(unknown_path(exchange_.route->path));
  // Each attempt checks this, because a held request may have arrived before the workers.
  if (exchange_.needs_salt() && inference::runs_model(exchange_.route->operation) &&
      has_unsalted_worker(*exchange_.target.base, services_.shared.options.frontend_version))
    co_return final_error(sglang_worker_drops_salt());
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
    const bool is_distrusted = memory_.distrusts_holders && model && model->is_on_demand;
    if (model && (holder.is_loading() || lacks_digest || is_distrusted)) {
      std::expected<std::string, Attempt> digest = co_await ensure(holder.worker(), hold_end);
      if (!digest && digest.error().result == AttemptResult::kLoadFailed) {
        has_failed_load_ = true;
        // Its copy must not count towards maxReplicas when the next worker is chosen.
        holder.set_result(AttemptResult::kRefused);
      }
      if (!digest) co_return std::move(digest).error();
      if (lacks_digest) plan.digest = *std::move(digest);
    }
    holder.confirm();
    holder.set_result(AttemptResult::kInconclusive);
  }
  memory_.distrusts_holders = false;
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
  const bool is_free =
      query.charge == Charge::kRetry && exchange_.target.model && memory_.breaks == 1;
  return {.tried = query.tried,
          .holders = query.holders,
          .prompt = &exchange_.prompt,
          .caution = memory_.breaks > 0 ? Caution::kAfterFailure : Caution::kNormal,
          .charge = is_free || queued_holders_ ? Charge::kFree : query.charge,
          .mode = services_.shared.options.frontend_router_mode,
          .tenant = query.tenant,
          .steering = pins_prefill || pins_decode ? Steering::kNever : memory_.steering,
          .has_own_prefill_pin = pins_prefill,
          .repeats_load = has_failed_load_,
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
    if (ensured) continue;
    AttemptResult& result = ensured.error().result;
    if (result == AttemptResult::kRefused || result == AttemptResult::kUnsent) continue;
    // A load on another worker would not end the conflict.
    if (result == AttemptResult::kLoadFailed) result = AttemptResult::kInconclusive;
    co_return std::move(ensured).error();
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
      memory_.note_load(services_.clock.now());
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
  if (refusal->kind == placement::Refusal::Kind::kFailed)
    refused.response.headers.set(placement::kReasonHeader, std::string(to_string(refusal->reason)));
  co_return std::unexpected(Attempt{.result = result_of_refusal(exchange_.target, *refusal),
                                    .answer = std::move(refused),
                                    .worker = worker});
}

// While an edit renames the base model, only one name may be served. So a request tries each.
std::string FrontendDispatcher::name_at_frontend(const FrontendPlan& plan) const {
  const Target& target = exchange_.target;
  if (target.model) return placement::versioned_name(target.name(), plan.digest);
  const std::vector<std::string> names = base_names();
  return names[memory_.name_index % names.size()];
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
  if (!may_lag_ && !memory_.was_doubtful) exchange_.drop_body_above(http::kSpareBodyPressureMax);
}

// Sends the request, and decides what the answer means. The same status can stand for a frontend
// that lags behind a load, a refused pin or a failed worker, so the plan helps to tell them apart.
Task<Attempt> FrontendDispatcher::send(FrontendPlan plan) {
  const Url frontend = *services_.shared.options.frontend;
  const Target& target = exchange_.target;
  plan.has_changed = plan.has_changed || load_ != "hit";
  may_lag_ =
      plan.has_changed || plan.has_generations || plan.fleet.generations == 0 || memory_.was_held;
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

  const SteadyTime now = services_.clock.now();
  const FrontendAttempt seen{
      .answer = describe(*answer, plan, now - began),
      .took = now - began,
      .adapter = state_of(target.model.get()),
      .is_canary = target.choice == VersionChoice::kCanary,
      .has_api = is_served_for_every_adapter(exchange_.route->operation),
      .came_from_holders = !checks_workers || came_from_holders(*answer, std::move(holders))};
  NextStep next = next_step(memory_, seen, now);
  queued_time_ += next.excused;
  if (next.step == FrontendStep::kListNames) {
    const std::optional<std::size_t> name_index = co_await find_listed_name();
    next = step_after_list(memory_, seen, name_index);
    queued_time_ += next.excused;
  }
  if (next.step == FrontendStep::kAccept) answer->has_other_name = name != target.name();
  co_return carry_out(next.step, seen.answer, *std::move(answer), std::move(plan));
}

Attempt FrontendDispatcher::carry_out(FrontendStep step, const FrontendAnswer& seen, Answer answer,
                                      FrontendPlan plan) {
  const auto refused = [](std::string cause) {
    return Attempt{.result = AttemptResult::kRefused, .cause = std::move(cause)};
  };
  switch (step) {
    case FrontendStep::kAccept:
      if (seen.status >= 300) plan.pins = Pins::kNone;  // it says nothing about a worker
      return accept(std::move(answer), std::move(plan));
    case FrontendStep::kRedraw:
      return refused("");
    case FrontendStep::kRetry:
      return refused(
          fmt::format("Dynamo's frontend answers {}", seen.is_aborted ? 500 : seen.status));
    case FrontendStep::kHold:
      return refused("Dynamo's frontend is starting or stopping, or lacks a worker of some role");
    case FrontendStep::kDiscard:
      return refused("Dynamo's frontend sends it to a worker that does not hold it");
    case FrontendStep::kBreak: {
      Attempt broken = note_break(std::move(answer), std::move(plan));
      if (seen.is_aborted) broken.answer.reset();
      return broken;
    }
    case FrontendStep::kFailAdapter:
      return final_error(unusable_model(*exchange_.target.model));
    case FrontendStep::kFailName:
      return final_error(unknown_to_frontend(exchange_.target.model->name));
    case FrontendStep::kListNames:
      break;
  }
  std::unreachable();
}

FrontendAnswer FrontendDispatcher::describe(const Answer& answer, const FrontendPlan& plan,
                                            Duration took) const {
  const http::Response& response = answer.response;
  const bool is_stream = response.status == 200 && inference::is_event_stream(response.headers);
  const int status = is_stream ? inference::status_of_events(answer.start) : response.status;
  const bool refuses_with_500 = engines::dynamo_lacks(services_.shared.options.frontend_version,
                                                      engines::Behavior::kRefusesUnknownPins);
  const auto format = is_stream ? inference::AnswerFormat::kEvents : inference::AnswerFormat::kJson;
  return {
      .status = status,
      .is_aborted =
          status < 300 && inference::is_aborted(exchange_.route->operation, format, answer.start),
      .is_for_adapter = exchange_.target.model != nullptr,
      .has_versioned_name = plan.may_be_versioned,
      .has_prefill = plan.holders.size() > 1,
      .has_changed = plan.has_changed,
      .pins = plan.pins,
      .was_doubtful = memory_.was_doubtful,
      .says_not_ready = status == 503 && worker::says_not_ready(answer.start),
      .lacks_workers = plan.fleet.generations == 0,
      .meets_stop = exchange_.target.base->worker_stopped_at().load() >=
                    services_.clock.now() - took - kFrontendLagLimit,
      .may_refuse_pin =
          status == 400 || (status == 500 && refuses_with_500 && took < kPinRefusalLimit),
      .may_redraw = plan.has_generations && memory_.has_redraws(status, plan.fleet.generations)};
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
    if (memory_.breaks > 0 || (memory_.steering == Steering::kAlways && !plan.has_changed))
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

Task<std::optional<std::size_t>> FrontendDispatcher::find_listed_name() {
  const Url frontend = *services_.shared.options.frontend;
  http::Request request{.method = "GET", .target = std::string(worker::kServedModelsPath)};
  const Result<Answer> answer =
      co_await services_.upstream.call(frontend, std::move(request), nullptr);
  const auto served = answer ? worker::parse_served_names(answer->start) : std::nullopt;
  if (!served) co_return memory_.name_index;
  const std::vector<std::string> names = base_names();
  const auto listed =
      std::ranges::find_if(names, [&](const std::string& name) { return served->contains(name); });
  if (listed == names.end()) co_return std::nullopt;
  co_return static_cast<std::size_t>(listed - names.begin());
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
