// One batch is under way at a time. A collector's outage is logged when it begins and when it ends.
#include "protocol/telemetry/span_exporter.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "base/text/retry_after.h"
#include "base/with_timeout.h"

namespace dynamod::telemetry {

namespace {

// An agent encodes a batch on the thread that serves its requests, in about a millisecond.
constexpr std::size_t kBatchSpansMax = 256;
constexpr std::size_t kCollectorAnswerBytesMax = std::size_t{64} << 10;
constexpr Duration kLastExportLimit = std::chrono::seconds(1);

// The pause before a retry doubles up to 8 s. A batch outlasts a collector's restart.
constexpr Duration kFirstRetryPause = std::chrono::milliseconds(500);
constexpr unsigned kRetryDoublingsMax = 4;
constexpr double kRetryJitter = 0.3;
constexpr Duration kRetryLimit = std::chrono::minutes(1);
// A wrong header must not turn traces off for a day.
constexpr Duration kThrottleMax = std::chrono::minutes(5);
constexpr Duration kRejectionWarningInterval = std::chrono::minutes(1);

bool is_retryable_status(int status) {
  return status == 429 || status == 502 || status == 503 || status == 504;
}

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
      is_running_(tracer.is_on()),
      tasks_(context.executor) {
  if (is_running_) tasks_.spawn("export spans", run());
}

// A request that is under way may finish, so that its spans are neither lost nor sent twice.
Task<> SpanExporter::stop() {
  is_stopping_ = true;
  changed_.notify_all();
  if (is_running_)
    (void)co_await with_timeout(context_.clock, kLastExportLimit, "the last spans", wait_for_end());
  co_await tasks_.stop();
  is_running_ = false;
  if (batch_) dropped_.add(static_cast<double>(batch_->spans));
  batch_.reset();
  const Tracer::Batch rest = tracer_.take(SIZE_MAX);
  dropped_.add(static_cast<double>(rest.spans.size() + rest.dropped));
}

Async<> SpanExporter::run() {
  Duration pause = tracer_.settings().interval;
  for (;;) {
    if (pause > Duration::zero())
      (void)co_await with_timeout(context_.clock, pause, "a pause", wait_for_stop());
    const bool is_last_round = is_stopping_;
    if (is_last_round && context_.clock.now() < throttled_until_) break;
    take_batch();
    pause = tracer_.settings().interval;
    if (batch_) pause = co_await export_batch();
    if (is_last_round && pause > Duration::zero()) break;
  }
  is_running_ = false;
  changed_.notify_all();
  co_return Result<>();
}

Async<> SpanExporter::wait_for_stop() {
  while (!is_stopping_) co_await changed_.wait();
  co_return Result<>();
}

Async<> SpanExporter::wait_for_end() {
  while (is_running_) co_await changed_.wait();
  co_return Result<>();
}

// While a batch waits for a retry, this only counts what the full queue has dropped.
void SpanExporter::take_batch() {
  const TraceSettings& settings = tracer_.settings();
  const Tracer::Batch taken = tracer_.take(batch_ ? 0 : kBatchSpansMax);
  dropped_.add(static_cast<double>(taken.dropped));
  if (taken.spans.empty()) return;
  batch_ = Batch{.body = encode_spans(taken.spans, settings.resource, settings.encoding),
                 .spans = taken.spans.size(),
                 .give_up_at = context_.clock.now() + kRetryLimit};
}

Task<Duration> SpanExporter::export_batch() {
  DYN_ASSERT(batch_);
  // More spans may be queued behind a full batch, and behind one that was held up.
  const bool may_have_backlog = batch_->spans == kBatchSpansMax || failures_ > 0;
  const Result<PartialSuccess> sent = co_await send(batch_->body);
  if (!sent) co_return note_failure(sent.error());
  note_success(*sent);
  co_return may_have_backlog ? Duration::zero() : tracer_.settings().interval;
}

void SpanExporter::note_success(const PartialSuccess& partial) {
  DYN_ASSERT(batch_);
  const std::uint64_t rejected = std::min<std::uint64_t>(partial.rejected_spans, batch_->spans);
  sent_.add(static_cast<double>(batch_->spans - rejected));
  dropped_.add(static_cast<double>(rejected));
  batch_.reset();
  if (std::exchange(failures_, 0) > 0) context_.log.info("The collector takes spans again");
  const SteadyTime now = context_.clock.now();
  if (partial == PartialSuccess() ||
      (last_rejection_warning_ && now - *last_rejection_warning_ < kRejectionWarningInterval)) {
    return;
  }
  last_rejection_warning_ = now;
  context_.log.warning(rejected > 0 ? "The collector has rejected some spans"
                                    : "The collector has taken spans with a warning",
                       {{"rejected", std::to_string(rejected)}, {"error", partial.message}});
}

Duration SpanExporter::note_failure(const Error& error) {
  DYN_ASSERT(batch_);
  if (failures_ == 0) {
    context_.log.warning("Spans are dropped unless the collector takes them again soon",
                         {{"error", error.message}});
  }
  const unsigned doublings = std::min(failures_++, kRetryDoublingsMax);
  const SteadyTime now = context_.clock.now();
  const bool is_refused = error.kind == Error::Kind::kInvalid;
  if (is_refused || now >= batch_->give_up_at) {
    dropped_.add(static_cast<double>(batch_->spans));
    batch_.reset();
  }
  if (is_refused) return tracer_.settings().interval;
  const Duration asked = std::min(error.retry_after.value_or(Duration::zero()), kThrottleMax);
  throttled_until_ = now + asked;
  return std::max(asked, context_.rng.jitter(kFirstRetryPause * (1U << doublings), kRetryJitter));
}

// Error kInvalid if the collector would refuse the same request again.
Async<PartialSuccess> SpanExporter::send(std::string body) {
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
  const Result<std::string> answer =
      co_await http::read_all(std::move(response.body), kCollectorAnswerBytesMax);
  if (response.status < 300) co_return read_partial_success(answer.value_or(""), settings.encoding);
  co_return std::unexpected(Error{
      .kind =
          is_retryable_status(response.status) ? Error::Kind::kUnavailable : Error::Kind::kInvalid,
      .message = fmt::format("{} answers with HTTP {}", endpoint.origin(), response.status),
      .retry_after =
          read_retry_after(response.headers.get("Retry-After"), response.headers.get("Date"))});
}

}  // namespace dynamod::telemetry
