dynamod_layer(ui/rollout
  USES base kinds kube kube/client protocol/lora ui
  SOURCES edits.cc history.cc model_client.cc progress.cc
  TESTS edits_test.cc history_test.cc model_client_test.cc progress_test.cc
  TEST_USES kube/runtime testing)
