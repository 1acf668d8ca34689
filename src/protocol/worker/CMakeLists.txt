dynamod_layer(protocol/worker
  USES base http protocol/engines protocol/lora protocol/placement protocol/weights
  SOURCES adapter_report.cc engine_signals.cc ensure.cc frontend_api.cc gateway_demand.cc lora_api.cc meaning.cc meaning_table.cc metric_lines.cc prefix_cache.cc version_failure.cc
    worker_client.cc worker_traits.cc
  TESTS adapter_report_test.cc engine_signals_test.cc ensure_test.cc lora_api_test.cc meaning_test.cc prefix_cache_test.cc version_failure_test.cc
    worker_client_test.cc
  TEST_USES testing)
