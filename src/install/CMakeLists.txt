dynamod_layer(install
  USES base controllers/graph kinds kinds/worker kube kube/client protocol/engines protocol/lora protocol/placement protocol/weights
  SOURCES engine_evidence.cc inject.cc inject_weights.cc inject_workload.cc injection_record.cc workload_choice.cc workload_layout.cc
    inventory.cc slot_change.cc manifests.cc manifests_rbac.cc uninstall.cc version.cc
  TESTS inject_test.cc inject_chart_test.cc inject_group_test.cc inject_weights_test.cc manifests_test.cc slot_change_test.cc uninstall_test.cc
  TEST_USES http testing)
target_compile_definitions(dynamod_install PRIVATE DYNAMOD_VERSION="${PROJECT_VERSION}")
