dynamod_layer(agent/engine
  USES base http protocol/engines protocol/worker
  SOURCES dynamo_engine.cc engine_http.cc next_token.cc openai_engine.cc sglang_engine.cc vllm_engine.cc
  TESTS engine_test.cc
  TEST_USES testing)
