// Choose a worker, prepare the request, send it, and interpret the answer.
#include "gateway/attempts/agent_dispatcher.h"

#include <utility>

#include <fmt/ranges.h>

#include "gateway/attempts/agent_answer.h"
#include "gateway/requests/headers.h"

namespace dynamod::gateway {

namespace {

// The time for a refusal at the end of the hold to arrive.
constexpr Duration kHoldOverrun = std::chrono::seconds(1);

}  // namespace

Task<AttemptOrShortage> AgentDispatcher::attempt(WorkerQuery query, SteadyTime hold_end) {
  const Target& target = exchange_.target;
  auto assignment = target.base->assign(target.model.get(), query, services_.clock);
  if (!assignment) co_return std::unexpected(assignment.error());
  http::Request request = prepare(*assignment->worker(), time_until(hold_end));
  if (assignment->is_loading()) add_load_hints(request.headers, target, *assignment->worker());
  Result<Answer> answer =
      co_await services_.upstream.call_worker(assignment->worker(), std::move(request));
  if (answer && answer->response.headers.find(placement::kLoadHeader)) assignment->confirm();
  Attempt attempt = answer ? interpret(*std::move(answer), hold_end)
                           : failed_call(assignment->worker(), answer.error());
  attempt.assignment.emplace(*std::move(assignment));
  co_return attempt;
}

http::Request AgentDispatcher::prepare(const Worker& worker, Duration hold) const {
  http::Request request = upstream_request();
  add_carry_headers(request.headers, exchange_.target, Fetch::kAllowed, hold);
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
       .is_after_hold = status >= 400 && services_.clock.now() > hold_end + kHoldOverrun});
  if (status >= 400 && is_passing_load_failure(headers, answer.start))
    headers.remove("x-should-retry");
  Attempt attempt{.result = reading.result, .worker = answer.worker};
  if (reading.is_for_client) attempt.answer.emplace(std::move(answer));
  return attempt;
}

}  // namespace dynamod::gateway
