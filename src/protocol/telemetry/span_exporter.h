// Sends a tracer's spans to the collector. No request waits for it. It holds one batch besides the
// tracer's queue, and sends it again after the failures that OTLP calls retryable.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/broadcast.h"
#include "base/context.h"
#include "base/task_group.h"
#include "http/transport.h"
#include "protocol/telemetry/otlp.h"
#include "protocol/telemetry/tracer.h"

namespace dynamod::telemetry {

class SpanExporter {
 public:
  // All outlive it. It starts at once, if traces are on.
  SpanExporter(const Context& context, http::Transport& transport, Tracer& tracer);

  // Takes up to a second to send the last spans, and drops the rest.
  Task<> stop();

 private:
  struct Batch {
    std::string body;
    std::size_t spans = 0;
    SteadyTime give_up_at;
  };

  Async<> run();
  Async<> wait_for_stop();
  Async<> wait_for_end();
  // Makes one attempt with batch_, and returns the pause before the next request.
  Task<Duration> export_batch();
  Async<PartialSuccess> send(std::string body);
  void take_batch();
  void note_success(const PartialSuccess& partial);
  [[nodiscard]] Duration note_failure(const Error& error);

  Context context_;
  http::Transport& transport_;
  Tracer& tracer_;
  CounterMetric sent_;
  CounterMetric dropped_;
  std::optional<Batch> batch_;
  unsigned failures_ = 0;       // Counts consecutive failures.
  SteadyTime throttled_until_;  // The collector's Retry-After sets it.
  std::optional<SteadyTime> last_rejection_warning_;
  bool is_running_;
  bool is_stopping_ = false;
  Broadcast changed_;  // when one of the two flags does
  TaskGroup tasks_;
};

}  // namespace dynamod::telemetry
