dynamod_layer(kube/runtime
  USES base http kube kube/client
  SOURCES
    batch.cc controller.cc conversion_handler.cc event_recorder.cc informer_core.cc leader_election.cc leader_gate.cc
    list_schedule.cc object_store.cc webhook_certificates.cc webhook_handler.cc work_queue.cc
  TESTS
    controller_test.cc conversion_handler_test.cc event_recorder_test.cc informer_test.cc leader_election_test.cc
    leader_gate_test.cc webhook_certificates_test.cc webhook_handler_test.cc webhook_server_test.cc work_queue_test.cc
    list_schedule_test.cc
  TEST_USES testing)
