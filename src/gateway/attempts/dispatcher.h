// One attempt of a request, as the two dispatchers make it for the attempt loop.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "base/task_group.h"
#include "gateway/attempts/upstream_client.h"
#include "gateway/requests/errors.h"
#include "gateway/requests/exchange.h"
#include "gateway/requests/headers.h"
#include "gateway/shared_state.h"

namespace dynamod::gateway {

// For each thread. Beyond it, reports and background copies are skipped until a later request.
inline constexpr std::size_t kBackgroundCallsMax = 256;

// Of one thread. All that it refers to outlives the thread's requests.
struct DispatchServices : Context {
  SharedState& shared;
  UpstreamClient& upstream;
  RequestMetrics& request_metrics;
  std::size_t held = 0;  // requests that wait between two attempts
};

struct Attempt {
  AttemptResult result = AttemptResult::kInconclusive;
  std::optional<Answer> answer = std::nullopt;          // a final result always has one
  WorkerPtr worker = nullptr;                           // null: no other worker can take its place
  std::optional<Assignment> assignment = std::nullopt;  // if the result counts for the worker
  std::string cause = {};  // for the client, instead of that of the ResultRule
  Duration queued = {};    // at the agent
};

using AttemptOrShortage = std::expected<Attempt, Shortage>;

// Of one request. It observes the call that carries the request.
class Dispatcher : protected CallObserver {
 public:
  ~Dispatcher() override = default;
  // An agent may hold the request until `hold_end`. What `query` refers to outlives the call.
  [[nodiscard]] virtual Task<AttemptOrShortage> attempt(WorkerQuery query, SteadyTime hold_end) = 0;

 protected:
  // All outlive it. `background` runs the calls that outlive the request; `services` outlives those
  // too.
  Dispatcher(DispatchServices& services, Exchange& exchange, TaskGroup& background)
      : services_(services),
        exchange_(exchange),
        background_(background),
        began_at_(services.clock.now()) {}

  [[nodiscard]] bool on_comment() override;

  // Has the assignment's worker load the target, without waiting for it.
  void start_copy(Assignment copy);

  [[nodiscard]] http::Request upstream_request(http::Splice edit = {}) const;
  [[nodiscard]] Duration time_until(SteadyTime end) const;
  // Returns how long the request has waited for workers, for loads or in other queues, unless that
  // was only a moment.
  [[nodiscard]] std::optional<Duration> earlier_wait() const;
  [[nodiscard]] placement::ClientId client() const;
  // For a GatewayQueue.
  [[nodiscard]] placement::FairQueue::Request queue_request() const;
  // The refusal of such a queue, in the form that an agent gives its own.
  [[nodiscard]] Answer overload_answer(Duration patience) const;
  // Ends the request.
  [[nodiscard]] Attempt final_error(const ApiError& error) const;
  // `error` is one of UpstreamClient. `worker` is null for Dynamo's frontend.
  [[nodiscard]] Attempt failed_call(WorkerPtr worker, const Error& error) const;

  DispatchServices& services_;
  Exchange& exchange_;
  TaskGroup& background_;

 private:
  SteadyTime began_at_;
};

// For placement::kEnsurePath.
[[nodiscard]] http::Request ensure_request(const Target& target, Fetch fetch, Duration hold);

// "worker NAME", or for null "Dynamo's frontend".
[[nodiscard]] std::string peer_name(const Worker* worker);

}  // namespace dynamod::gateway
