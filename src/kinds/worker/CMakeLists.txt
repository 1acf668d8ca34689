dynamod_layer(kinds/worker
  USES base kinds kube protocol/engines protocol/lora protocol/worker
  SOURCES container_reading.cc dynamo_pod.cc idle_state.cc pod_reading.cc pod_storage.cc worker_port.cc
  TESTS dynamo_pod_test.cc pod_reading_test.cc pod_storage_test.cc)
