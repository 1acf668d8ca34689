dynamod_layer(cli/adapters
  USES
    adapter agent agent/auth agent/engine base cli/framework http kinds kube kube/client protocol/engines
    protocol/inference protocol/lora protocol/placement protocol/telemetry protocol/weights ui
  SOURCES
    adapter_argument.cc adapter_world.cc agent_auth.cc agent_checks.cc agent_cluster.cc agent_command.cc
    agent_handler.cc agent_keys.cc agent_options.cc agent_supervisor.cc agent_weights.cc cache_add.cc cache_command.cc
    check_command.cc check_model.cc cluster_secrets.cc push_command.cc store_transport.cc
  TESTS adapter_world_test.cc agent_keys_test.cc
  TEST_USES testing)
