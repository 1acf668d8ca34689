// Makes one thread's calls to agents and to Dynamo's frontend. A call ends when the gateway stops,
// or when its worker is lost, which means that the agent's holdings stream has gone silent (see
// Worker::lost_at). One periodic sweep checks that for all calls, so they need no timer for it.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/context.h"
#include "base/interruptible.h"
#include "gateway/shared_state.h"
#include "http/server/pour.h"
#include "http/transport.h"
#include "protocol/placement/stage.h"

namespace dynamod::gateway {

// This much of an answer that is not streamed is read before the client gets any of it. If the
// worker fails within these bytes, the request can still be retried.
inline constexpr std::size_t kBufferedAnswerBytesMax = std::size_t{256} << 10;

// An answer of which the client has seen nothing yet.
struct Answer {
  http::Response response;                     // It has a body only if it is the gateway's own.
  std::string start = {};                      // the bytes that have arrived
  std::unique_ptr<http::Body> rest = nullptr;  // null if the answer is complete
  WorkerPtr worker = nullptr;                  // null unless an agent sent it
  std::vector<Assignment> assignments = {};    // they end with the answer
  // The answer's `model` must be rewritten to the name that the client used.
  bool has_other_name = false;
};

class CallObserver : public http::SendObserver {
 public:
  // A stream has sent a comment before its first event. Returns true if the call should wait on.
  [[nodiscard]] virtual bool on_comment() = 0;

  // The agent has reported where the request is now; see protocol/placement/stage.h.
  virtual void on_stage(placement::Stage /*stage*/) {}
};

class UpstreamClient {
 public:
  // The arguments must outlive the client, and the client must outlive its calls.
  UpstreamClient(Clock& clock, http::Transport& transport, const SharedState& shared)
      : clock_(clock), transport_(transport), shared_(shared) {}

  UpstreamClient(const UpstreamClient&) = delete;
  UpstreamClient& operator=(const UpstreamClient&) = delete;
  ~UpstreamClient();

  // Both unwrap a staged answer, and return when a stream's first event begins or another body is
  // buffered. Errors: kUnavailable if nothing was sent, kTimeout after the answer limit, kCancelled
  // after cut(), and kMayHaveArrived for any other failure. Only call_worker() sends the token; its
  // error is kUnauthorized if the agent refuses it. `observer` outlives the call.
  [[nodiscard]] Async<Answer> call_worker(WorkerPtr worker, http::Request request,
                                          CallObserver* observer = nullptr);
  [[nodiscard]] Async<Answer> call(Url peer, http::Request request, CallObserver* observer);

  // Passes the rest of an answer to `take`, like http::pour(), but fails if the worker is lost or
  // the gateway stops. A lost worker's answer goes on until it too has been silent for
  // kAgentSilenceLimit. `body` must outlive the call, and `worker` may be null.
  [[nodiscard]] Async<bool> pour(const Worker* worker, http::Body* body, http::Taker take);

  // Runs `waiting`, and ends it with kCancelled if cut() is called.
  [[nodiscard]] Async<> until_cut(Async<> waiting);

  // Ends the calls that are waiting. Set SharedState::is_cutting first, which ends later ones.
  void cut();

  [[nodiscard]] Clock& clock() const { return clock_; }

  [[nodiscard]] Duration answer_limit() const { return shared_.options.answer_limit; }

 private:
  struct Waiting {
    const Worker* worker;  // null if it cannot be lost
    Duration patience;     // The call survives this long after its last bytes.
    std::shared_ptr<Interruption> interruption = std::make_shared<Interruption>();
    SteadyTime heard_at = {};  // Only a sweep updates it.
    bool has_heard = true;     // Bytes have arrived since the last sweep.
  };

  class Watch;

  template <class T>
  Async<T> watched(const Watch* watch, Async<T> operation);
  Async<Answer> exchange(Url peer, http::Request request, CallObserver* observer);
  void arm_sweep();
  void sweep();

  Clock& clock_;
  http::Transport& transport_;
  const SharedState& shared_;
  std::list<Waiting> waiting_;
  std::optional<Clock::TimerId> sweep_timer_;
};

}  // namespace dynamod::gateway
