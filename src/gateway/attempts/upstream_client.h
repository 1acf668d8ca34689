// Calls from one thread to agents and to Dynamo's frontend. A call ends when its worker is lost,
// without a timer of its own: one sweep checks all that are waiting.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/context.h"
#include "base/interruptible.h"
#include "gateway/agent_token.h"
#include "gateway/router.h"
#include "http/transport.h"

namespace dynamod::gateway {

// Of an answer that is not streamed. A worker that fails within these bytes can be replaced.
inline constexpr std::size_t kBufferedAnswerBytesMax = std::size_t{256} << 10;

// An answer of which the client has seen nothing yet.
struct Answer {
  http::Response response;                     // with a body only if it is the gateway's own
  std::string start = {};                      // the bytes that have arrived
  std::unique_ptr<http::Body> rest = nullptr;  // null if the answer is complete
  WorkerPtr worker = nullptr;                  // null unless an agent sent it
  std::vector<Assignment> assignments = {};    // they end with the answer
  bool has_versioned_name = false;             // in its `model`, where the client expects its own
};

class UpstreamClient {
 public:
  // `transport` and `token` outlive it, and it outlives its calls.
  UpstreamClient(Clock& clock, http::Transport& transport, const AgentToken& token,
                 Duration answer_limit)
      : clock_(clock), transport_(transport), token_(token), answer_limit_(answer_limit) {}

  UpstreamClient(const UpstreamClient&) = delete;
  UpstreamClient& operator=(const UpstreamClient&) = delete;
  ~UpstreamClient();

  // Both return once the body has begun. Errors: kUnavailable if nothing was sent, kTimeout after
  // the answer limit, and kMayHaveArrived for any other failure. Only call_worker() sends the
  // token; its error is kUnauthorized if the agent refuses it.
  [[nodiscard]] Async<Answer> call_worker(WorkerPtr worker, http::Request request);
  [[nodiscard]] Async<Answer> call(Url peer, http::Request request);

  // The next piece of an answer's rest. `body` outlives the call; `worker` may be null.
  [[nodiscard]] Async<std::optional<std::string>> next(const Worker* worker, http::Body* body);

  [[nodiscard]] Duration answer_limit() const { return answer_limit_; }

 private:
  struct Waiting {
    const Worker* worker;
    SteadyTime patient_until;
    std::shared_ptr<Interruption> interruption;
  };

  class Watch;

  template <class T>
  Async<T> unless_lost(const Worker* worker, Duration patience, Async<T> operation);
  void arm_sweep();
  void sweep();

  Clock& clock_;
  http::Transport& transport_;
  const AgentToken& token_;
  Duration answer_limit_;
  std::list<Waiting> waiting_;
  std::optional<Clock::TimerId> sweep_timer_;
};

}  // namespace dynamod::gateway
