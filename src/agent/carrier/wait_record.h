// Measures how long a request waits in the agent for a download, a load and its turn. The times go
// to the gateway in a response header, and into the trace as children of the agent's span.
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
  // Attributes the part of the current wait before `time` to a download.
  void note_download(SteadyTime time);
  void end();

  // Ends the current wait as one of the kind `was`, unless it has only just begun, and begins
  // `next`.
  void change(telemetry::Wait was, telemetry::Wait next);

  // Attributes the whole of the current wait to `wait`.
  void relabel(telemetry::Wait wait) { wait_ = wait; }

  // Discards the current wait, for a request that did not have to wait after all.
  void cancel() { wait_.reset(); }

  // Makes the agent's span the parent of the engine's.
  void pass_on(http::Headers& to_engine) const;
  // Adds the measured waits to a response for a gateway, and records its status in the span.
  void note_answer(http::Response& response);

  // Returns null unless the request is sampled. The span ends with its last owner.
  [[nodiscard]] const std::shared_ptr<telemetry::OpenSpan>& span() const { return span_; }

 private:
  void add(telemetry::Wait wait, SteadyTime end);

  const Clock& clock_;
  bool has_gateway_;  // The caller is a gateway that reads the header.
  std::shared_ptr<telemetry::OpenSpan> span_;
  std::optional<telemetry::Wait> wait_;
  SteadyTime since_ = {};
  telemetry::WaitMicroseconds waits_;
};

}  // namespace dynamod::agent
