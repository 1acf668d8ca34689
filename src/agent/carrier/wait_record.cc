#include "agent/carrier/wait_record.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/placement/stage.h"
#include "protocol/placement/version.h"

namespace dynamod::agent {

using telemetry::TraceContext;

WaitRecord::WaitRecord(const Context& context, telemetry::Tracer* tracer,
                       const http::Request& request)
    : clock_(context.clock),
      has_gateway_(request.headers.find(placement::kReportStagesHeader).has_value()) {
  if (tracer == nullptr || !tracer->is_on()) return;
  const std::optional<TraceContext> parent = telemetry::read_trace_context(request.headers);
  const TraceContext above = parent ? *parent : TraceContext{telemetry::new_trace_id(context.rng)};
  if (!tracer->samples(above.trace, parent)) return;
  span_ = std::make_shared<telemetry::OpenSpan>(
      telemetry::OpenSpan::Services{*tracer, context.clock, context.rng}, above, "agent",
      telemetry::Span::Kind::kServer);
}

void WaitRecord::begin(telemetry::Wait wait) {
  wait_ = wait;
  since_ = clock_.now();
}

void WaitRecord::note_download(SteadyTime time) {
  if (time > since_) add(telemetry::Wait::kDownload, time);
}

void WaitRecord::change(telemetry::Wait was, telemetry::Wait next) {
  constexpr Duration kMoment = std::chrono::milliseconds(1);
  const SteadyTime now = clock_.now();
  if (now - since_ >= kMoment) add(was, now);
  wait_ = next;
}

void WaitRecord::end() {
  if (const auto wait = std::exchange(wait_, std::nullopt)) add(*wait, clock_.now());
}

void WaitRecord::add(telemetry::Wait wait, SteadyTime end) {
  const SteadyTime start = std::exchange(since_, end);
  waits_[wait] += static_cast<std::uint64_t>((end - start) / std::chrono::microseconds(1));
  if (span_)
    span_->add_child(std::string(telemetry::kWaitNames.at(std::to_underlying(wait))), start, end);
}

void WaitRecord::pass_on(http::Headers& to_engine) const {
  if (span_) to_engine.set(telemetry::kTraceparentHeader, span_->context().header());
}

void WaitRecord::note_answer(http::Response& response) {
  if (has_gateway_ && waits_.sum() > 0)
    response.headers.add(std::string(telemetry::kWaitsHeader), telemetry::encode_waits(waits_));
  if (!span_) return;
  span_->set(telemetry::attribute::kStatus, std::int64_t{response.status});
  span_->set(telemetry::attribute::kLoad, response.headers.get(placement::kLoadHeader));
  if (response.status >= 500) span_->fail(std::to_string(response.status));
}

}  // namespace dynamod::agent
