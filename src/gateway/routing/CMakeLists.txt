dynamod_layer(gateway/routing
  USES base protocol/placement
  SOURCES fleet.cc
  TESTS fleet_test.cc)
