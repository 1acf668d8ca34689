dynamod_layer(kinds/worker
  USES base kinds kube protocol/engines
  SOURCES dynamo_pod.cc worker_port.cc
  TESTS dynamo_pod_test.cc)
