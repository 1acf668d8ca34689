dynamod_layer(controllers/operator
  USES base controllers/graph controllers/model http install kinds kube/client kube/runtime
    protocol/lora protocol/placement protocol/worker
  SOURCES operator_clients.cc operator_controllers.cc operator_servers.cc source_policy_file.cc
    agent_tokens.cc token_transport.cc
  TESTS operator_clients_test.cc source_policy_file_test.cc token_transport_test.cc
  TEST_USES kube testing)
