// Sends a tracer's spans to the collector. No request waits for it, and nothing is sent twice.
#pragma once

#include "base/context.h"
#include "base/task_group.h"
#include "http/transport.h"
#include "protocol/telemetry/tracer.h"

namespace dynamod::telemetry {

class SpanExporter {
 public:
  // All outlive it. It starts at once, if traces are on.
  SpanExporter(const Context& context, http::Transport& transport, Tracer& tracer);

  // Takes up to a second to send the last spans.
  Task<> stop();

 private:
  Async<> run();
  Async<> send_all();
  Async<> send(std::string body);

  Context context_;
  http::Transport& transport_;
  Tracer& tracer_;
  CounterMetric sent_;
  CounterMetric dropped_;
  bool is_failing_ = false;
  TaskGroup tasks_;
};

}  // namespace dynamod::telemetry
