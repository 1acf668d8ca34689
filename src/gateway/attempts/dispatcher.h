// The interface through which the attempt loop makes one attempt. AgentDispatcher sends the request
// to a worker's agent, and FrontendDispatcher sends it to Dynamo's frontend.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <utility>

#include "base/task_group.h"
#include "gateway/attempts/upstream_client.h"
#include "gateway/requests/errors.h"
#include "gateway/requests/exchange.h"
#include "gateway/requests/headers.h"
#include "gateway/shared_state.h"

namespace dynamod::gateway {

// Each thread runs at most this many background calls. Beyond that, reports and background copies
// are skipped until a later request.
inline constexpr std::size_t kBackgroundCallsMax = 256;

// The services that the requests of one thread share. They must outlive those requests.
struct DispatchServices : Context {
  SharedState& shared;
  UpstreamClient& upstream;
  RequestMetrics& request_metrics;
  std::size_t held = 0;  // requests that wait between two attempts
  // Placeholders have room of their own, so that wrong names cannot crowd out other requests.
  std::size_t held_placeholders = 0;
};

// The outcome of sending a request once.
struct Attempt {
  AttemptResult result = AttemptResult::kInconclusive;
  std::optional<Answer> answer = std::nullopt;  // a final result always has one
  // The next attempt avoids this worker. It is null if no other could take its place, as after a
  // failed call to Dynamo's frontend, and then the loop pauses before it retries.
  WorkerPtr worker = nullptr;
  // It is set if the result counts for the worker.
  std::optional<Assignment> assignment = std::nullopt;
  std::string cause = {};     // If set, it replaces ResultRule::cause in the client's error.
  bool lacks_memory = false;  // The agent had no memory for it, and it waits for its turn instead.
};

using AttemptOrShortage = std::expected<Attempt, Shortage>;

// A dispatcher belongs to one request, and lasts through all its attempts.
class Dispatcher : protected CallObserver {
 public:
  ~Dispatcher() override = default;
  // Makes one attempt, or returns the Shortage that prevents it. An agent may hold the request for
  // a load until `hold_end`. Everything that `query` refers to must outlive the call. After
  // Shortage::kTurn, the caller must wait on Exchange::ticket and then call this again.
  [[nodiscard]] virtual Task<AttemptOrShortage> attempt(WorkerQuery query, SteadyTime hold_end) = 0;

  // Returns how long the request has waited for its turn at agents since the last call.
  [[nodiscard]] Duration take_queued_time() { return std::exchange(queued_time_, {}); }

 protected:
  // The arguments must outlive the dispatcher. `background` runs the calls that outlive the
  // request, and `services` must outlive those too.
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
  // Describes the request to a GatewayQueue.
  [[nodiscard]] placement::FairQueue::Request queue_request() const;
  // Returns a GatewayQueue's refusal for overload, in the same form as an agent's.
  [[nodiscard]] Answer overload_answer(Duration patience) const;
  // Returns an attempt that ends the request with `error`.
  [[nodiscard]] Attempt final_error(const ApiError& error) const;
  // Turns an error of UpstreamClient into an attempt. `worker` is null for Dynamo's frontend.
  [[nodiscard]] Attempt failed_call(WorkerPtr worker, const Error& error) const;

  DispatchServices& services_;
  Exchange& exchange_;
  TaskGroup& background_;
  Duration queued_time_ = {};

 private:
  SteadyTime began_at_;
};

// Builds a call to placement::kEnsurePath, which has an agent load the target without running it.
[[nodiscard]] http::Request ensure_request(const Target& target, Fetch fetch, Duration hold);

// Returns "worker NAME", or "Dynamo's frontend" if `worker` is null.
[[nodiscard]] std::string peer_name(const Worker* worker);

}  // namespace dynamod::gateway
