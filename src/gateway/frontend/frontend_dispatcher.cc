// The frontend knows adapters only by name, and learns of loads and evictions late.
#include "gateway/frontend/frontend_dispatcher.h"

#include <utility>

#include <fmt/format.h>

#include "gateway/attempts/agent_answer.h"
#include "gateway/requests/headers.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {

namespace {

bool is_served_for_every_adapter(inference::Operation operation) {
  return operation == inference::Operation::kChat ||
         operation == inference::Operation::kCompletions;
}

// On these, `model` alone selects no adapter, and no agent adds what does.
bool ignores_model(inference::Operation operation) {
  using enum inference::Operation;
  return operation == kNative || operation == kVertex || operation == kOllama ||
         operation == kInvocations;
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

// Without the URI, so that a report does not bring back a copy that was evicted meanwhile.
Async<> report_use(DispatchServices* services, Target target, WorkerPtr worker) {
  http::Request request = ensure_request(target, Fetch::kNever, Duration::zero());
  CO_CHECK(co_await services->upstream.call_worker(std::move(worker), std::move(request)));
  co_return Result<>();
}

}  // namespace

Task<AttemptOrShortage> FrontendDispatcher::attempt(WorkerQuery query, SteadyTime hold_end) {
  const ModelPtr model = exchange_.target.model;
  if (model && ignores_model(exchange_.route->operation))
    co_return final_error(unknown_path(exchange_.route->path));
  FrontendPlan plan;
  if (model)
    plan =
        plan_for_frontend(services_.shared.router, exchange_.target, query.tried, services_.clock);
  start_background(plan);
  if (!plan.rival_base.empty())
    co_return final_error(ambiguous_model(*model, exchange_.is_isolated() ? "" : plan.rival_base));
  if (!plan.conflicts.empty())
    co_return co_await clear_conflicts(std::move(plan.conflicts), hold_end);
  if (!plan.is_placed) co_return std::unexpected(Shortage::kWorkers);
  for (Assignment& holder : plan.holders) {
    if (holder.is_loading() || distrusts_holders_) {
      std::optional<Attempt> failed = co_await ensure(holder.worker(), hold_end);
      if (failed) co_return *std::move(failed);
    }
    holder.confirm();
    holder.set_result(AttemptResult::kInconclusive);
  }
  distrusts_holders_ = false;
  co_return co_await send(std::move(plan.holders));
}

// An agent replaces the outdated copy, or without a URI unloads it. Its holdings then end the
// conflict. A worker of another base model must not load this adapter, so it is only awaited.
Task<Attempt> FrontendDispatcher::clear_conflicts(std::vector<WorkerPtr> workers,
                                                  SteadyTime hold_end) {
  for (const WorkerPtr& worker : workers) {
    if (exchange_.target.model->base != worker->pod.base) continue;
    std::optional<Attempt> failed = co_await ensure(worker, hold_end);
    if (failed && failed->result != AttemptResult::kRefused &&
        failed->result != AttemptResult::kUnsent) {
      co_return *std::move(failed);
    }
  }
  co_return Attempt{.result = AttemptResult::kRefused,
                    .cause = fmt::format("worker {} still has other weights under this name",
                                         workers.front()->pod.name)};
}

Task<std::optional<Attempt>> FrontendDispatcher::ensure(WorkerPtr worker, SteadyTime hold_end) {
  http::Request request = ensure_request(exchange_.target, Fetch::kAllowed, time_until(hold_end));
  add_tenant_headers(request.headers, exchange_.tenant.get());
  add_load_hints(request.headers, exchange_.target, *worker);
  const Result<Answer> answer = co_await services_.upstream.call_worker(worker, std::move(request));
  if (!answer) co_return lost_call(worker, answer.error());
  const http::Response& response = answer->response;
  if (response.status == 200) {
    const std::string load = response.headers.get(placement::kLoadHeader);
    if (load != "hit") {
      if (load_ != "fetch") load_ = load;
      lag_end_ = services_.clock.now() + kFrontendLagLimit;
      has_doubted_error_ = false;
    }
    co_return std::nullopt;
  }
  const auto refusal = placement::read_refusal(response.status, response.headers, answer->start);
  if (!refusal || refusal->word() == placement::kRefusalElsewhere) {
    co_return Attempt{.result = AttemptResult::kRefused,
                      .worker = worker,
                      .cause = fmt::format("worker {} cannot load it now", worker->pod.name)};
  }
  Answer refused{respond(exchange_.api(), error_of_refusal(exchange_.target, *refusal))};
  refused.response.headers.set(placement::kRefusalHeader, std::string(refusal->word()));
  co_return Attempt{.answer = std::move(refused)};
}

Task<Attempt> FrontendDispatcher::send(std::vector<Assignment> holders) {
  const Url frontend = *services_.shared.options.frontend;
  Result<Answer> answer = co_await services_.upstream.call(frontend, upstream_request());
  if (!answer) co_return lost_call(nullptr, answer.error());
  if (std::optional<Attempt> doubted = doubt(answer->response.status))
    co_return *std::move(doubted);
  if (!holders.empty()) answer->response.headers.set(placement::kLoadHeader, load_);
  answer->assignments = std::move(holders);
  co_return Attempt{.answer = *std::move(answer)};
}

std::optional<Attempt> FrontendDispatcher::doubt(int status) {
  const ModelPtr& model = exchange_.target.model;
  if (!model) return std::nullopt;
  if (status == 404) {
    const SteadyTime now = services_.clock.now();
    if (!lag_end_) lag_end_ = now + kFrontendLagLimit;
    const bool is_loaded = model->is_on_demand || model->has_ready_endpoint;
    if (is_loaded && now >= *lag_end_) {
      // SDKs do not retry a 404. On other paths it may mean that the frontend lacks the API.
      if (!is_served_for_every_adapter(exchange_.route->operation)) return std::nullopt;
      return final_error(unknown_to_frontend(model->name));
    }
    if (!is_loaded && !model->failure.empty()) return final_error(unusable_model(*model));
    if (!is_loaded) lag_end_.reset();
  } else if (status == 400 || status == 500 || status == 503) {
    // It also answers so when its chosen worker has just unloaded the adapter, or has died.
    if (std::exchange(has_doubted_error_, true)) return std::nullopt;
  } else {
    return std::nullopt;
  }
  distrusts_holders_ = true;
  return Attempt{.result = AttemptResult::kRefused,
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
