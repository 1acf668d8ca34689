dynamod_layer(local/demo
  USES adapter base http local/bundle local/node local/runtimes protocol/engines ui
  LIBRARIES re2::re2
  SOURCES capacity.cc client_examples.cc demo_store.cc model_cache.cc on_demand.cc scenario.cc
  TESTS capacity_test.cc demo_store_test.cc scenario_test.cc
  TEST_USES testing)
