dynamod_layer(ui
  USES base http lora kube client kinds
  SOURCES ask.cc chat_stream.cc model_routes.cc terminal_text.cc
  TESTS ask_test.cc chat_stream_test.cc model_routes_test.cc
  TEST_USES testing)
