dynamod_layer(protocol/telemetry
  USES base http
  SOURCES
    activity.cc agent_reports.cc otlp.cc span_exporter.cc trace_context.cc trace_settings.cc tracer.cc
  TESTS activity_test.cc tracing_test.cc
  TEST_USES testing)
