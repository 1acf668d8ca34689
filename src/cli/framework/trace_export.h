// Traces of a gateway's or an agent's process.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "http/client/curl_transport.h"
#include "protocol/telemetry/span_exporter.h"

namespace dynamod::cli {

// The variables may be meant for another program, such as the engine. So a setting that cannot be
// used never stops the process.
[[nodiscard]] inline telemetry::TraceSettings trace_settings_or_warn(const Env& env, const Log& log,
                                                                     std::string_view service) {
  Result<telemetry::TraceSettings> settings = telemetry::read_trace_settings(env, service);
  if (!settings) {
    log.warning("Traces are off", {{"error", settings.error().message}});
    return {};
  }
  for (const std::string& warning : settings->warnings)
    log.warning("A trace setting is ignored", {{"error", warning}});
  if (settings->endpoint) log.info("Sending traces", {{"collector", settings->endpoint->origin()}});
  return *std::move(settings);
}

// An exporter with connections of its own. `context` and `tracer` outlive it.
struct TraceExport {
  TraceExport(const Context& context, telemetry::Tracer& tracer)
      : transport(http::make_curl_transport(
            context.executor, context.clock,
            {.tls = {.authorities_file = tracer.settings().certificate_file}})),
        exporter(context, *transport, tracer) {}

  std::unique_ptr<http::Transport> transport;
  telemetry::SpanExporter exporter;
};

}  // namespace dynamod::cli
