#include "gateway/attempts/dispatcher.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "gateway/attempts/agent_answer.h"
#include "gateway/requests/headers.h"
#include "protocol/inference/client_id.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {

namespace {

// A refusal for overload must be prompt, so a request that has waited this long is queued instead.
constexpr Duration kPromptRefusalLimit = std::chrono::milliseconds(250);

Async<> add_copy(DispatchServices* services, Target target, TenantPtr tenant,
                 Assignment assignment) {
  http::Request request =
      ensure_request(target, Fetch::kAllowed, services->shared.options.hold_limit);
  // No request waits for this copy, so it must not take a busy one out of service.
  request.headers.set(placement::kTrialHeader, "true");
  add_tenant_headers(request.headers, tenant.get());
  add_load_hints(request.headers, target, *assignment.worker());
  CO_TRY(const Answer answer,
         co_await services->upstream.call_worker(assignment.worker(), std::move(request)));
  if (answer.response.status != 200) co_return Result<>();
  assignment.confirm();
  assignment.set_result(AttemptResult::kInconclusive);
  co_return Result<>();
}

}  // namespace

bool Dispatcher::on_comment() {
  if (exchange_.keep_alive) exchange_.keep_alive->send();
  return exchange_.keep_alive != nullptr;
}

void Dispatcher::start_copy(Assignment copy) {
  if (background_.size() >= kBackgroundCallsMax) return;
  background_.spawn("add a copy",
                    add_copy(&services_, exchange_.target, exchange_.tenant, std::move(copy)));
}

http::Request Dispatcher::upstream_request(http::Splice edit) const {
  const http::Request& head = exchange_.request;
  const bool has_body = exchange_.route->format != inference::BodyFormat::kNone;
  return {.method = head.method,
          .target = head.target,
          .headers = forwarded_headers(head.headers),
          .body = has_body ? exchange_.body.open(std::move(edit)) : nullptr};
}

Duration Dispatcher::time_until(SteadyTime end) const {
  return std::max(end - services_.clock.now(), Duration::zero());
}

std::optional<Duration> Dispatcher::earlier_wait() const {
  const Duration waited = services_.clock.now() - began_at_;
  return waited >= kPromptRefusalLimit ? std::optional(waited) : std::nullopt;
}

placement::ClientId Dispatcher::client() const {
  return inference::identify_client(exchange_.request, exchange_.target.name(),
                                    exchange_.is_stream);
}

placement::FairQueue::Request Dispatcher::queue_request() const {
  const Target& target = exchange_.target;
  const Tenant* tenant = exchange_.tenant.get();
  return {.tenant = tenant != nullptr ? tenant->name : target.name(),
          .weight = tenant != nullptr ? tenant->weight : 1,
          .adapter = target.model ? target.model->version.uid + target.model->version.source : "",
          .tokens = static_cast<double>(inference::estimated_tokens(exchange_.prompt.size_bytes)),
          .is_stream = exchange_.is_stream,
          .has_waited = earlier_wait().has_value(),
          .client = client()};
}

Answer Dispatcher::overload_answer(Duration patience) const {
  const placement::Refusal refusal = placement::overload_refusal(patience);
  Answer answer{respond(exchange_.api(), {.status = refusal.status(),
                                          .code = std::string(refusal.code()),
                                          .message = refusal.message,
                                          .retry_after = refusal.retry_after})};
  placement::write_refusal(refusal, answer.response.headers);
  return answer;
}

Attempt Dispatcher::final_error(const ApiError& error) const {
  return {.answer = Answer{respond(exchange_.api(), error)}};
}

Attempt Dispatcher::failed_call(WorkerPtr worker, const Error& error) const {
  if (error.kind == Error::Kind::kCancelled) return final_error(not_ready("stopping"));
  const AttemptResult result = result_of_error(error);
  if (is_final(result)) {
    Attempt late = final_error(
        upstream_timed_out(peer_name(worker.get()), services_.shared.options.answer_limit));
    late.answer->worker = std::move(worker);
    return late;
  }
  services_.log.debug("An attempt failed", {{"model", exchange_.target.name()},
                                            {"peer", peer_name(worker.get())},
                                            {"error", error.message}});
  return {.result = result, .worker = std::move(worker)};
}

http::Request ensure_request(const Target& target, Fetch fetch, Duration hold) {
  http::Request request{.method = "POST", .target = std::string(placement::kEnsurePath)};
  add_carry_headers(request.headers, target, fetch, hold);
  return request;
}

std::string peer_name(const Worker* worker) {
  return worker != nullptr ? "worker " + worker->pod.name : "Dynamo's frontend";
}

}  // namespace dynamod::gateway
