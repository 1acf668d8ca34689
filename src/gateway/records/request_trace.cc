// While traces are off, a client's `traceparent` passes through unread.
#include "gateway/records/request_trace.h"

#include <algorithm>

namespace dynamod::gateway {

using telemetry::Span;
using telemetry::TraceContext;

bool is_request_id(std::string_view text) {
  constexpr std::size_t kRequestIdBytesMax = 128;
  return !text.empty() && text.size() <= kRequestIdBytesMax &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

RequestTrace::RequestTrace(telemetry::OpenSpan::Services services,
                           const http::Headers& from_client) {
  const telemetry::TraceId own = telemetry::new_trace_id(services.rng);
  const std::string_view given = from_client.find(kRequestIdHeader).value_or("");
  id_ = is_request_id(given) ? std::string(given) : own.text();
  if (!services.tracer.is_on()) return;
  const std::optional<TraceContext> parent = telemetry::read_trace_context(from_client);
  begins_trace_ = !parent;
  const TraceContext above = parent.value_or(TraceContext{own});
  if (services.tracer.samples(above.trace, parent)) {
    span_ = std::make_unique<telemetry::OpenSpan>(services, above, "request", Span::Kind::kServer);
  } else if (!parent || parent->is_sampled) {
    unsampled_ = {above.trace, own.low, false};
  }
}

void RequestTrace::begin_attempt(std::string_view worker, http::Headers& to_peer) {
  if (begins_trace_) to_peer.remove(telemetry::kTracestateHeader);
  if (unsampled_) to_peer.set(telemetry::kTraceparentHeader, unsampled_->header());
  if (!span_) return;
  attempt_ = nullptr;
  attempt_ = span_->child("attempt", Span::Kind::kClient);
  attempt_->set(telemetry::attribute::kWorker, std::string(worker));
  to_peer.set(telemetry::kTraceparentHeader, attempt_->context().header());
}

void RequestTrace::fail_attempt(std::string_view result) {
  if (attempt_) attempt_->fail(result);
  attempt_ = nullptr;
}

}  // namespace dynamod::gateway
