dynamod_layer(agent/auth
  USES adapter agent base http protocol/inference protocol/jwt protocol/lora protocol/placement protocol/weights protocol/worker
  SOURCES access.cc cluster_keys.cc guard.cc identity.cc issuer_keys.cc token_review.cc
  TESTS access_test.cc guard_test.cc
  TEST_USES kube/client testing)
