dynamod_layer(install
  USES base lora kube client kinds controllers/graph
  SOURCES inject.cc inventory.cc uninstall.cc
  TESTS inject_test.cc uninstall_test.cc
  TEST_USES http testing)
