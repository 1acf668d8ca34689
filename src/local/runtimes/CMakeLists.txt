dynamod_layer(local/runtimes
  USES base local/bundle local/node protocol/lora
  SOURCES catalog.cc cpu_correction.cc runtime_images.cc runtime_store.cc tool_runner.cc
  TESTS runtimes_test.cc
  TEST_USES testing)
