dynamod_layer(local/mock
  USES agent base http kinds kube kube/client protocol/engines
  SOURCES mock_frontend.cc
  TESTS mock_frontend_test.cc
  TEST_USES testing)
