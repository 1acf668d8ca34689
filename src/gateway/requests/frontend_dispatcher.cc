// The frontend knows adapters only by name, and learns of loads and evictions late.
#include "gateway/requests/frontend_dispatcher.h"

#include <utility>

#include <fmt/format.h>

#include "gateway/requests/headers.h"

namespace dynamod::gateway {

namespace {

// For each thread. Beyond it, reports and extra copies are skipped until a later request.
constexpr std::size_t kBackgroundCallsMax = 256;

http::Request ensure_request(const Target& target, Fetch fetch, Duration hold) {
  http::Request request{.method = "POST", .target = std::string(placement::kEnsurePath)};
  add_carry_headers(request.headers, target, fetch, hold);
  return request;
}

bool is_served_for_every_adapter(inference::Operation operation) {
  return operation == inference::Operation::kChat ||
         operation == inference::Operation::kCompletions;
}

// An agent answers /v1/ensure without knowing the client's API, so its error is made again.
ApiError error_of_refusal(const Target& target, const http::Response& response,
                          std::string_view body) {
  const Result<json::value> parsed = decode_json(body);
  ApiError error{.status = response.status};
  if (parsed) {
    error.code = string_at(*parsed, "error.code");
    error.message = string_at(*parsed, "error.message");
    if (error.message.empty()) error.message = string_at(*parsed, "message");
  }
  if (error.message.empty()) {
    error.message = fmt::format("A worker's agent refused to load `{}`.", target.name());
  }
  const std::string refusal = response.headers.get(placement::kRefusalHeader);
  if (refusal == placement::kRefusalFailed) error.retry = inference::Retry::kNever;
  if (refusal == placement::kRefusalLoading || refusal == placement::kRefusalBusy) {
    error.retry_after = std::chrono::seconds(1);
  }
  return error;
}

}  // namespace

struct FrontendDispatcher::Progress {
  Attempts attempts;
  const inference::Route& route;
  std::optional<ApiError> error = {};  // ends the request
  std::string refusal = {};            // the agent's word for `error`
  std::vector<Assignment> holders = {};
  std::string load = "hit";
  bool distrusts_holders = false;  // the frontend has failed since the last ensure
  bool has_doubted_error = false;  // since the last load
  std::optional<SteadyTime> lag_end = {};
};

Task<Answer> FrontendDispatcher::dispatch(const Inference* request, Target target) {
  Progress progress{Attempts(services_, std::move(target)), request->route};
  Attempts& attempts = progress.attempts;
  const Url frontend = *services_.shared.options.frontend;
  for (;;) {
    const std::size_t tried_before = attempts.tried().size();
    bool is_prepared = true;
    if (attempts.target().model) is_prepared = co_await prepare(&progress);
    if (is_prepared) {
      Result<Answer> answer =
          co_await services_.upstream.call(frontend, request->upstream_request());
      if (!answer) {
        progress.error = attempts.note_failure(nullptr, answer.error());
      } else if (is_final(progress, answer->response.status)) {
        http::Headers& headers = answer->response.headers;
        if (!progress.holders.empty()) headers.set(placement::kLoadHeader, progress.load);
        answer->assignments = std::move(progress.holders);
        co_return *std::move(answer);
      }
    }
    progress.holders.clear();
    const bool has_other_workers =
        attempts.tried().size() > tried_before && !attempts.has_tried_enough();
    if (!progress.error && !has_other_workers) progress.error = co_await attempts.pause();
    if (!progress.error) progress.error = attempts.refresh_target();
    if (!progress.error) continue;
    Answer failed{respond(progress.route.api, *progress.error)};
    if (!progress.refusal.empty()) {
      failed.response.headers.set(placement::kRefusalHeader, progress.refusal);
    }
    co_return failed;
  }
}

Task<bool> FrontendDispatcher::prepare(Progress* progress) {
  Attempts& attempts = progress->attempts;
  const Target target = attempts.target();
  FrontendPlan plan = services_.shared.router.plan(target, attempts.tried(), services_.clock.now());
  start_background(target, plan);
  if (!plan.rival_base.empty()) {
    progress->error = ambiguous_model(*target.model, plan.rival_base);
    co_return false;
  }
  if (!plan.conflicts.empty()) {
    // An agent replaces the outdated copy, or without a URI unloads it. Its holdings then end the
    // conflict. A worker of another base model must not load this adapter, so it is only awaited.
    for (const WorkerPtr& worker : plan.conflicts) {
      if (target.model->base != worker->pod.base) continue;
      co_await ensure(progress, worker);
      if (progress->error) break;
    }
    attempts.forget_tried();
    attempts.note_refusal(nullptr, fmt::format("worker {} still has other weights under this name",
                                               plan.conflicts.front()->pod.name));
    co_return false;
  }
  for (Assignment& holder : plan.holders) holder.refuse();
  if (!plan.is_placed) {
    if (target.model->uri.empty() && !target.model->failure.empty()) {
      progress->error = unusable_model(*target.model);
    }
    co_return false;
  }
  for (Assignment& holder : plan.holders) {
    if (holder.is_loading() || progress->distrusts_holders) {
      const bool is_held = co_await ensure(progress, holder.worker());
      if (!is_held) co_return false;
    }
    holder.confirm();
  }
  progress->distrusts_holders = false;
  progress->holders = std::move(plan.holders);
  co_return true;
}

Task<bool> FrontendDispatcher::ensure(Progress* progress, WorkerPtr worker) {
  Attempts& attempts = progress->attempts;
  http::Request request = ensure_request(attempts.target(), Fetch::kAllowed, attempts.hold_left());
  Result<Answer> answer = co_await services_.upstream.call_worker(worker, std::move(request));
  if (!answer) {
    progress->error = attempts.note_failure(worker, answer.error());
    co_return false;
  }
  http::Response& response = answer->response;
  if (response.status == 200) {
    const std::string load = response.headers.get(placement::kLoadHeader);
    if (load != "hit") {
      if (progress->load != "fetch") progress->load = load;
      progress->lag_end = services_.clock.now() + kFrontendLagLimit;
      progress->has_doubted_error = false;
    }
    co_return true;
  }
  const std::string refusal = response.headers.get(placement::kRefusalHeader);
  if (refusal.empty() || refusal == placement::kRefusalElsewhere) {
    attempts.note_refusal(worker, fmt::format("worker {} cannot load it now", worker->pod.name));
    co_return false;
  }
  const Result<std::string> body = co_await http::read_all(std::move(response.body), SIZE_MAX);
  progress->error = error_of_refusal(attempts.target(), response, body.value_or(""));
  progress->refusal = refusal;
  co_return false;
}

// Whether the frontend's answer goes to the client.
bool FrontendDispatcher::is_final(Progress& progress, int status) {
  const ModelPtr& model = progress.attempts.target().model;
  if (!model) return true;
  if (status == 404) {
    const SteadyTime now = services_.clock.now();
    if (!progress.lag_end) progress.lag_end = now + kFrontendLagLimit;
    const bool is_loaded = model->is_on_demand || model->has_ready_endpoint;
    if (is_loaded && now >= *progress.lag_end) {
      // SDKs do not retry a 404. On other paths it may mean that the frontend lacks the API.
      if (!is_served_for_every_adapter(progress.route.operation)) return true;
      progress.error = unknown_to_frontend(model->name);
    }
    if (!is_loaded && !model->failure.empty()) progress.error = unusable_model(*model);
    if (!is_loaded) progress.lag_end.reset();
  } else if (status == 400 || status == 500 || status == 503) {
    // It also answers so when its chosen worker has just unloaded the adapter, or has died.
    if (std::exchange(progress.has_doubted_error, true)) return true;
  } else {
    return true;
  }
  progress.distrusts_holders = true;
  progress.attempts.note_refusal(nullptr, fmt::format("Dynamo's frontend answers {}", status));
  return false;
}

void FrontendDispatcher::start_background(const Target& target, FrontendPlan& plan) {
  for (Assignment& copy : plan.extra_copies) {
    copy.refuse();
    if (tasks_.size() >= kBackgroundCallsMax) continue;
    tasks_.spawn("add a copy", add_copy(target, std::move(copy)));
  }
  plan.extra_copies.clear();
  for (const WorkerPtr& worker : plan.use_reports) {
    if (tasks_.size() < kBackgroundCallsMax) tasks_.spawn("report use", report_use(target, worker));
  }
}

Async<> FrontendDispatcher::add_copy(Target target, Assignment assignment) {
  http::Request request =
      ensure_request(target, Fetch::kAllowed, services_.shared.options.hold_limit);
  CO_TRY(const Answer answer,
         co_await services_.upstream.call_worker(assignment.worker(), std::move(request)));
  if (answer.response.status == 200) assignment.confirm();
  co_return Result<>();
}

// Without the URI, so that a report does not bring back a copy that was evicted meanwhile.
Async<> FrontendDispatcher::report_use(Target target, WorkerPtr worker) {
  http::Request request = ensure_request(target, Fetch::kNever, Duration::zero());
  CO_CHECK(co_await services_.upstream.call_worker(std::move(worker), std::move(request)));
  co_return Result<>();
}

}  // namespace dynamod::gateway
