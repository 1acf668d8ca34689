dynamod_layer(agent
  USES adapter agent/engine base http protocol/engines protocol/inference protocol/lora protocol/placement protocol/worker
  SOURCES
    carrier/answer.cc carrier/body_budget.cc carrier/carrier.cc carrier/rules.cc mock_answers.cc
    adapter_record.cc adapters.cc answers.cc cache_holds.cc effects.cc engine_watch.cc journal.cc journal_file.cc
    lora_server.cc mock_completions.cc record_views.cc storage.cc base_config.cc
    lease.cc
  TESTS adapter_record_test.cc agent_test.cc answers_test.cc engine_trouble_test.cc journal_test.cc mock_completions_test.cc
    base_config_test.cc carrier/carrier_test.cc
  TEST_USES testing)
