dynamod_layer(local/runtimes
  USES base lora node local/bundle
  SOURCES catalog.cc runtime_images.cc runtime_store.cc tool_runner.cc
  TESTS runtimes_test.cc
  TEST_USES testing)
