// What a carried request has waited for: for its gateway's record, and as spans below the agent's
// own.
#pragma once

#include <memory>
#include <optional>

#include "base/context.h"
#include "http/message.h"
#include "protocol/telemetry/agent_reports.h"
#include "protocol/telemetry/tracer.h"

namespace dynamod::agent {

class WaitRecord {
 public:
  // `tracer` may be null. It and what `context` refers to outlive the span.
  WaitRecord(const Context& context, telemetry::Tracer* tracer, const http::Request& request);
  WaitRecord(const WaitRecord&) = delete;
  WaitRecord& operator=(const WaitRecord&) = delete;

  ~WaitRecord() { end(); }

  void begin(telemetry::Wait wait);
  // The part of the current wait before `time` was for a download.
  void note_download(SteadyTime time);
  void end();

  // The whole of the current wait has been for `wait`.
  void relabel(telemetry::Wait wait) { wait_ = wait; }

  // It had no need to wait.
  void cancel() { wait_.reset(); }

  // Makes the agent's span the parent of the engine's.
  void pass_on(http::Headers& to_engine) const;
  void note_answer(http::Response& response);

  // Null unless the request is sampled. The span ends with its last holder.
  [[nodiscard]] const std::shared_ptr<telemetry::OpenSpan>& span() const { return span_; }

 private:
  void add(telemetry::Wait wait, SteadyTime end);

  const Clock& clock_;
  bool has_gateway_;  // one that reads the header
  std::shared_ptr<telemetry::OpenSpan> span_;
  std::optional<telemetry::Wait> wait_;
  SteadyTime since_ = {};
  telemetry::WaitMicroseconds waits_;
};

}  // namespace dynamod::agent
