dynamod_layer(local/node
  USES base http kinds kinds/worker kube kube/client kube/runtime local/shim protocol/engines protocol/lora protocol/placement protocol/weights
  SOURCES
    environment.cc gpu_pool.cc grpc_health.cc image_map.cc launch.cc leftover_pods.cc log_reader.cc node.cc
    node_registration.cc node_streams.cc pod_addresses.cc pod_containers.cc pod_plan.cc pod_probes.cc
    pod_report.cc pod_spec.cc pod_volumes.cc pod_worker.cc prober.cc service_names.cc shared_ports.cc
    shared_loopback.cc shim_runtime.cc status_writer.cc volume_files.cc
  TESTS
    environment_test.cc gpu_pool_test.cc grpc_health_test.cc image_map_test.cc log_reader_test.cc node_test.cc pod_plan_test.cc
    shared_loopback_test.cc shim_runtime_test.cc
  TEST_USES local/apiserver testing)
