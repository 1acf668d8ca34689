dynamod_layer(local/mock
  USES base http kube client kinds agent
  SOURCES mock_frontend.cc
  TESTS mock_frontend_test.cc
  TEST_USES engine testing)
