// Gives each request an ID. A sampled request also gets a trace span, with a child for each
// attempt.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"
#include "protocol/telemetry/tracer.h"

namespace dynamod::gateway {

inline constexpr std::string_view kRequestIdHeader = "x-request-id";

// Returns whether `text` has 1 to 128 printable ASCII characters, without spaces.
[[nodiscard]] bool is_request_id(std::string_view text);

class RequestTrace {
 public:
  RequestTrace(telemetry::OpenSpan::Services services, const http::Headers& from_client);

  // Returns the client's x-request-id if it is valid, and otherwise a generated ID. If the request
  // starts a trace, a generated ID is also the trace's ID.
  [[nodiscard]] const std::string& id() const { return id_; }

  // Returns null unless the request is sampled.
  [[nodiscard]] telemetry::OpenSpan* span() const { return span_.get(); }

  // Ends the previous attempt's span, starts a new one, and sets `traceparent` in `to_peer`.
  // `worker` is "" for Dynamo's frontend.
  void begin_attempt(std::string_view worker, http::Headers& to_peer);
  // Ends the attempt's span as failed. A successful attempt's span ends with the request's.
  void fail_attempt(std::string_view result);

 private:
  std::string id_;
  bool begins_trace_ = false;  // If so, the client's `tracestate` is not forwarded.
  // Set if the request is not sampled and its own header does not say so. The agent and the engine
  // would otherwise begin traces of their own.
  std::optional<telemetry::TraceContext> unsampled_;
  std::unique_ptr<telemetry::OpenSpan> span_;
  std::unique_ptr<telemetry::OpenSpan> attempt_;
};

}  // namespace dynamod::gateway
