dynamod_layer(agent/engine
  USES base http protocol/engines protocol/placement protocol/worker
  SOURCES
    cpu_lora_check.cc dynamo_engine.cc engine_http.cc engine_settings.cc keyed_transport.cc mock_engine.cc next_token.cc openai_engine.cc prefix_cache_guard.cc
    metrics/metrics_reader.cc metrics/page_copy.cc metrics/read_budget.cc
    sglang/sglang_engine.cc sglang/sglang_evictions.cc sglang/sglang_links.cc version_finder.cc vllm_engine.cc
  TESTS engine_settings_test.cc engine_test.cc keyed_transport_test.cc mock_engine_test.cc prefix_cache_guard_test.cc sglang/sglang_engine_test.cc
    cpu_lora_check_test.cc metrics/metrics_reader_test.cc version_finder_test.cc
  TEST_USES testing)
