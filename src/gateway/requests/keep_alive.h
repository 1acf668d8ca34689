// Keeps the connection of a silent stream open with comments. If the answer has not begun, the
// first comment needs a head, which fixes the status and the version.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "gateway/attempts/upstream_client.h"
#include "http/server/watchdog.h"
#include "protocol/inference/api_error.h"

namespace dynamod::gateway {

struct Exchange;

class KeepAlive {
 public:
  // Null unless the request asks for a stream of events, and its server can send a head early. All
  // arguments outlive it.
  [[nodiscard]] static std::unique_ptr<KeepAlive> start(Clock& clock, const GatewayOptions& options,
                                                        Exchange& exchange, bool is_stream);

  KeepAlive(Clock& clock, const GatewayOptions& options, Exchange& exchange);

  // Sends a comment now.
  void send();
  // Bytes of the answer have passed. No comment is put inside an event.
  void note_output(bool ends_event);

  // The worker's later reports may be lost. So the request stops counting as held once the worker
  // has its model, or at `hold_end`.
  void doubt_stage(WorkerPtr worker, SteadyTime hold_end);

  void trust_stage() { doubted_ = nullptr; }

  [[nodiscard]] bool has_sent_head() const { return has_sent_head_; }

  // Why the answer cannot follow the head that was sent, or nothing if it can. `body` is the start
  // of the answer's.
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
  bool has_answer_ = false;
  std::string digest_;  // in that head, or ""
  WorkerPtr doubted_;   // null while the record's stage is reliable
  SteadyTime hold_end_ = {};
  http::Watchdog timer_;
};

}  // namespace dynamod::gateway
