dynamod_layer(agent
  USES adapter agent/engine base http protocol/lora protocol/worker
  SOURCES
    adapter_change.cc adapter_proof.cc adapters.cc answers.cc engine_watch.cc journal.cc journal_file.cc
    lora_server.cc mock_completions.cc storage.cc
  TESTS agent_test.cc answers_test.cc journal_test.cc mock_completions_test.cc
  TEST_USES testing)
