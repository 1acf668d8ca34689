// Any bytes as a trace's headers, as the OTEL_* variables, as a collector's response, and as the
// reports of a gateway and an agent. What is read can be written and read again, and every view of
// it is finite.
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/text/retry_after.h"
#include "base/text/utf8.h"
#include "protocol/inference/finish_reader.h"
#include "protocol/telemetry/agent_reports.h"
#include "protocol/telemetry/otlp.h"
#include "ui/view/capacity.h"
#include "ui/view/symptoms.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  using namespace dynamod::telemetry;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  if (const auto context = parse_traceparent(bytes))
    DYN_ASSERT(parse_traceparent(context->header()) == context);
  const std::string state = parse_tracestate(bytes);
  DYN_ASSERT(state.size() <= 512 && parse_tracestate(state) == state);
  for (const OtlpEncoding encoding : {OtlpEncoding::kProtobuf, OtlpEncoding::kJson}) {
    const std::string message = read_partial_success(bytes, encoding).message;
    DYN_ASSERT(message.size() <= 300 && find_invalid_utf8(message) == std::string::npos);
  }
  if (const auto wait = read_retry_after(bytes.substr(0, size / 2), bytes.substr(size / 2)))
    DYN_ASSERT(*wait >= Duration::zero() && *wait <= std::chrono::days(1));
  if (const auto report = parse_engine_report(bytes))
    DYN_ASSERT(report->kv_cache_percent.value_or(0) <= 100);
  const WaitMicroseconds waits = parse_waits(bytes);
  DYN_ASSERT(parse_waits(encode_waits(waits)) == waits);
  if (const auto activity = parse_activity(bytes)) {
    DYN_ASSERT(parse_activity(encode_activity(*activity)) == activity);
    (void)view::find_symptom(activity->unnamed, view::Engines::kStuck);
    DYN_ASSERT(std::isfinite(view::load_of(activity->unnamed, {.workers = 1}).wait_seconds));
  }
  for (const char* name :
       {"OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_HEADERS", "OTEL_RESOURCE_ATTRIBUTES",
        "OTEL_BSP_SCHEDULE_DELAY", "OTEL_EXPORTER_OTLP_TIMEOUT"}) {
    const Env env({{name, bytes}, {"OTEL_EXPORTER_OTLP_ENDPOINT", "http://collector"}});
    const Result<TraceSettings> settings = read_trace_settings(env, "fuzz");
    if (!settings) continue;
    DYN_ASSERT(settings->interval > Duration::zero());
    DYN_ASSERT(!settings->timeout || *settings->timeout > Duration::zero());
    const Span span{.name = bytes};
    DYN_ASSERT(decode_json(encode_spans({&span, 1}, settings->resource, OtlpEncoding::kJson)));
  }
  inference::FinishReader reader(inference::Operation::kChat);
  reader.put(std::string_view(bytes).substr(0, size / 2));
  reader.put(std::string_view(bytes).substr(size / 2));
  return 0;
}
