// A request's ID, its span, and a span for each attempt.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"
#include "protocol/telemetry/tracer.h"

namespace dynamod::gateway {

inline constexpr std::string_view kRequestIdHeader = "x-request-id";

// 1 to 128 printable ASCII characters, without spaces.
[[nodiscard]] bool is_request_id(std::string_view text);

class RequestTrace {
 public:
  RequestTrace(telemetry::OpenSpan::Services services, const http::Headers& from_client);

  // The client's, if it is valid. Otherwise a new one, which is also that of a new trace.
  [[nodiscard]] const std::string& id() const { return id_; }

  // Null unless the request is sampled.
  [[nodiscard]] telemetry::OpenSpan* span() const { return span_.get(); }

  // Ends the previous attempt's span, and tells the peer its parent. `worker` is "" for a frontend.
  void begin_attempt(std::string_view worker, http::Headers& to_peer);
  // A good attempt's span lasts as long as the request's.
  void fail_attempt(std::string_view result);

 private:
  std::string id_;
  bool begins_trace_ = false;  // then a client's `tracestate` is not of this trace
  // Set if the request is not sampled and its own header does not say so. The agent and the engine
  // would otherwise begin traces of their own.
  std::optional<telemetry::TraceContext> unsampled_;
  std::unique_ptr<telemetry::OpenSpan> span_;
  std::unique_ptr<telemetry::OpenSpan> attempt_;
};

}  // namespace dynamod::gateway
