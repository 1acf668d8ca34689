// The transport from the carrier to the engine. It records whether requests produce output, and can
// end those that have none. It reads no clock and sets no timer, because every request passes it.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <utility>

#include "agent/progress/probe_gate.h"
#include "base/interruptible.h"
#include "http/transport.h"

namespace dynamod::agent {

class WatchedTransport final : public http::Transport {
 public:
  struct Activity {
    bool has_output = false;
    bool has_abandoned = false;  // after the last output, a request ended without its answer
  };

  // The references outlive the object. `on_output` is called for the first output after each
  // take_activity(), before the caller gets that output.
  WatchedTransport(http::Transport& next, ProbeGate& gate, std::function<void()> on_output)
      : next_(next), gate_(gate), on_output_(std::move(on_output)) {}

  // A POST or PUT returns when the first piece of its answer's body has arrived. One with
  // kUnbatchableHeader first waits for the agent's own requests.
  [[nodiscard]] Async<http::Response> send(Url peer, http::Request request,
                                           http::SendOptions options) override;

  // POSTs whose answers have not ended.
  [[nodiscard]] std::size_t running() const { return running_; }

  // Returns the activity since the last call.
  [[nodiscard]] Activity take_activity() { return std::exchange(activity_, {}); }

  // Closes each POST whose send() has not returned; that call fails with kTimeout.
  void end_unanswered();

 private:
  class Exchange;

  Async<http::Response> watch(std::unique_ptr<Exchange> exchange, Async<http::Response> sending);

  Async<http::Response> send_alone(Exchange* exchange, Url peer, http::Request request,
                                   http::SendOptions options);

  http::Transport& next_;
  ProbeGate& gate_;
  std::function<void()> on_output_;
  std::list<std::shared_ptr<Interruption>> unanswered_;
  std::size_t running_ = 0;
  Activity activity_;
};

}  // namespace dynamod::agent
