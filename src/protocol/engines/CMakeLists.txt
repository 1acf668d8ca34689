dynamod_layer(protocol/engines
  USES base
  SOURCES engine_traits.cc
  TESTS engine_traits_test.cc)
