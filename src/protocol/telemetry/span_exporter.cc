// One batch is under way at a time. A collector's outage is logged when it begins and when it ends.
#include "protocol/telemetry/span_exporter.h"

#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"
#include "protocol/telemetry/otlp.h"

namespace dynamod::telemetry {

namespace {

// An agent encodes a batch on the thread that serves its requests, in about a millisecond.
constexpr std::size_t kBatchSpansMax = 256;
constexpr std::size_t kCollectorAnswerBytesMax = std::size_t{64} << 10;
constexpr Duration kLastExportLimit = std::chrono::seconds(1);

CounterMetric span_metric(Metrics& metrics, const char* result) {
  return metrics.counter("dynamod_spans_total",
                         "Spans that were sent to the collector, or dropped.",
                         {{"result", result}});
}

}  // namespace

SpanExporter::SpanExporter(const Context& context, http::Transport& transport, Tracer& tracer)
    : context_(context),
      transport_(transport),
      tracer_(tracer),
      sent_(span_metric(context.metrics, "sent")),
      dropped_(span_metric(context.metrics, "dropped")),
      tasks_(context.executor) {
  if (tracer_.is_on()) tasks_.spawn("export spans", run());
}

Task<> SpanExporter::stop() {
  co_await tasks_.stop();
  (void)co_await with_timeout(context_.clock, kLastExportLimit, "the last spans", send_all());
}

Async<> SpanExporter::run() {
  for (;;) {
    co_await context_.clock.sleep_for(tracer_.settings().interval);
    (void)co_await send_all();
  }
}

// After a failure the other spans wait for the next interval.
Async<> SpanExporter::send_all() {
  const TraceSettings& settings = tracer_.settings();
  for (;;) {
    const Tracer::Batch batch = tracer_.take(kBatchSpansMax);
    dropped_.add(static_cast<double>(batch.dropped));
    if (batch.spans.empty()) co_return Result<>();
    const Result<> sent =
        co_await send(encode_spans(batch.spans, settings.resource, settings.encoding));
    (sent ? sent_ : dropped_).add(static_cast<double>(batch.spans.size()));
    const bool was_failing = std::exchange(is_failing_, !sent);
    if (sent && was_failing) context_.log.info("The collector takes spans again");
    if (!sent && !was_failing) {
      context_.log.warning("Spans are dropped until the collector takes them",
                           {{"error", sent.error().message}});
    }
    if (!sent || batch.spans.size() < kBatchSpansMax) co_return sent;
  }
}

Async<> SpanExporter::send(std::string body) {
  const TraceSettings& settings = tracer_.settings();
  DYN_ASSERT(settings.endpoint);
  const Url& endpoint = *settings.endpoint;
  http::Request request{.method = "POST",
                        .target = endpoint.target,
                        .headers = settings.headers,
                        .body = http::text_body(std::move(body))};
  const bool is_json = settings.encoding == OtlpEncoding::kJson;
  request.headers.set("Content-Type", is_json ? "application/json" : "application/x-protobuf");
  const http::SendOptions options{.deadline = settings.timeout};
  CO_TRY(http::Response response, co_await transport_.send(endpoint, std::move(request), options));
  (void)co_await http::read_all(std::move(response.body), kCollectorAnswerBytesMax);
  if (response.status < 300) co_return Result<>();
  co_return fail(Error::Kind::kUnavailable,
                 fmt::format("{} answers with HTTP {}", endpoint.origin(), response.status));
}

}  // namespace dynamod::telemetry
