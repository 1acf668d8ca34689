// The steps that both dispatchers take.
#include "gateway/attempts/dispatcher.h"

#include <algorithm>
#include <utility>

#include "gateway/attempts/agent_answer.h"
#include "gateway/requests/headers.h"

namespace dynamod::gateway {

http::Request Dispatcher::upstream_request() const {
  const http::Request& head = exchange_.request;
  const bool has_body = exchange_.route->format != inference::BodyFormat::kNone;
  return {.method = head.method,
          .target = head.target,
          .headers = forwarded_headers(head.headers),
          .body = has_body ? exchange_.body.open() : nullptr};
}

Duration Dispatcher::time_until(SteadyTime end) const {
  return std::max(end - services_.clock.now(), Duration::zero());
}

Attempt Dispatcher::final_error(const ApiError& error) const {
  return {.answer = Answer{respond(exchange_.api(), error)}};
}

Attempt Dispatcher::failed_call(WorkerPtr worker, const Error& error) const {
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

std::string peer_name(const Worker* worker) {
  return worker != nullptr ? "worker " + worker->pod.name : "Dynamo's frontend";
}

}  // namespace dynamod::gateway
