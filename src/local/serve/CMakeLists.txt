dynamod_layer(local/serve
  USES adapter base kinds kinds/worker kube local/runtimes protocol/engines protocol/lora protocol/placement ui
  SOURCES adapter_search.cc adapter_tracker.cc engine_flags.cc engine_phase.cc engine_room.cc serve_manifests.cc slot_choice.cc
    last_start.cc remembered_models.cc trained_base.cc vllm_choice.cc
  TESTS adapter_search_test.cc adapter_tracker_test.cc engine_phase_test.cc serve_manifests_test.cc slot_choice_test.cc
    last_start_test.cc remembered_models_test.cc trained_base_test.cc engine_room_test.cc vllm_choice_test.cc
  TEST_USES testing)
