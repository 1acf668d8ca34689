// Sends comments on a silent event stream, so that proxies and clients do not close it as idle.
//
// An engine's own comments, such as those of vLLM's --sse-keep-alive-interval, are passed on, and
// do not count as the first byte. An early head lacks x-dynamod-worker, x-dynamod-load and
// Server-Timing, because the request can still go to another worker.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "gateway/attempts/upstream_client.h"
#include "http/server/watchdog.h"
#include "protocol/inference/api_error.h"

namespace dynamod::gateway {

struct Exchange;

// A timer sends the comments, so the attempt loop continues meanwhile and may still change workers.
// If the answer has not begun, the first comment needs a response head, which commits the gateway
// to status 200 and to one version. A later failure reaches the client as an error event.
// So unless --stream-keep-alive is given, the timer sends no head while the request is held. The
// exception is a request that waits for idle workers. Its head leaves the version open, because the
// source may have changed while they were stopped.
class KeepAlive {
 public:
  // Returns null unless the request asks for an event stream and its server can send a head early.
  // The references must outlive the result.
  [[nodiscard]] static std::unique_ptr<KeepAlive> start(Clock& clock, const GatewayOptions& options,
                                                        Exchange& exchange, bool is_stream);

  KeepAlive(Clock& clock, const GatewayOptions& options, Exchange& exchange);

  // Sends a comment now.
  void send();
  // Notes that bytes of the answer have passed. No comment is sent in the middle of an event.
  void note_output(bool ends_event);

  // Notes that a proxy may drop the worker's further stage reports. The request then stops counting
  // as held once the worker has its model, or at `hold_end`.
  void doubt_stage(WorkerPtr worker, SteadyTime hold_end);

  void trust_stage() { doubted_ = nullptr; }

  [[nodiscard]] bool has_sent_head() const { return has_sent_head_; }

  [[nodiscard]] bool is_committed_to_version() const { return is_committed_to_version_; }

  // Returns the error to report if the answer contradicts the head that was sent, and otherwise
  // nothing. `body` is the start of the answer's body.
  [[nodiscard]] std::optional<inference::ApiError> mismatch(const Answer& answer,
                                                            std::string_view body) const;

 private:
  void arm(Duration delay);
  [[nodiscard]] bool is_held() const;
  void on_silence();
  void send_head();

  const Clock& clock_;
  const GatewayOptions& options_;
  Exchange& exchange_;
  Duration interval_;
  bool has_sent_head_ = false;
  bool is_committed_to_version_ = false;
  bool has_answer_ = false;
  std::string digest_;  // The head that was sent names this digest; it may be "".
  WorkerPtr doubted_;   // null while the record's stage is reliable
  SteadyTime hold_end_ = {};
  http::Watchdog timer_;
};

}  // namespace dynamod::gateway
