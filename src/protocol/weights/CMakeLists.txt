dynamod_layer(protocol/weights
  USES base protocol/lora
  SOURCES assignment.cc orders.cc pod_contract.cc selection.cc
  TESTS assignment_test.cc orders_test.cc)
