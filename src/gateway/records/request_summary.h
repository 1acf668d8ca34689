// Writes a finished request to the log and to its trace span. Neither gets the query, headers or
// body, which may hold keys and prompts.
#pragma once

#include <string>
#include <string_view>

#include "base/log.h"
#include "gateway/records/timeline.h"
#include "protocol/inference/usage_reader.h"
#include "protocol/telemetry/activity.h"
#include "protocol/telemetry/tracer.h"

namespace dynamod::gateway {

struct RequestSummary {
  const http::Request& request;
  const inference::Route* route;  // null unless the path is an engine's
  std::string_view id;
  std::string_view model;
  std::string_view tenant;
  std::string_view worker;
  std::string_view load;
  std::string_view version;
  std::string_view digest;
  int status;  // 0 if none was sent
  telemetry::Outcome outcome;
  Duration first_byte;
  PhaseTimes phases;
  inference::Usage usage;
};

// Logs one line, which has the trace ID unless `span` is null.
void log_request(const Log& log, std::string_view message, const RequestSummary& summary,
                 const telemetry::OpenSpan* span);
void describe_span(telemetry::OpenSpan& span, const RequestSummary& summary);

}  // namespace dynamod::gateway
