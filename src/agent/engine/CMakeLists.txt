dynamod_layer(agent/engine
  USES base http protocol/engines protocol/placement protocol/worker
  SOURCES
    dynamo_engine.cc engine_http.cc keyed_transport.cc mock_engine.cc next_token.cc openai_engine.cc prefix_cache_guard.cc
    metrics_reader.cc page_copy.cc read_budget.cc signals.cc
    sglang_engine.cc sglang_evictions.cc sglang_links.cc version_finder.cc vllm_engine.cc
  TESTS engine_test.cc keyed_transport_test.cc mock_engine_test.cc prefix_cache_guard_test.cc sglang_engine_test.cc
    metrics_reader_test.cc signals_test.cc version_finder_test.cc
  TEST_USES testing)
