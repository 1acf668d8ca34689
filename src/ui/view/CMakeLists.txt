dynamod_layer(ui/view
  USES base http kinds kinds/worker kube kube/client kube/runtime protocol/engines protocol/lora protocol/placement
    protocol/telemetry protocol/weights protocol/worker
  SOURCES
    attention.cc bases_of_names.cc gateway_sample.cc metrics_text.cc model_health.cc model_row.cc observation.cc observer.cc past_traffic.cc pod_start.cc poller.cc
    capacity.cc fleet_activity.cc graph_items.cc idle_bases.cc setting_items.cc slot_advice.cc worker_pod.cc stops.cc symptom_items.cc symptoms.cc tenant_sample.cc view.cc weights.cc weights_items.cc worker_list.cc workloads.cc
  TESTS gateway_sample_test.cc graph_items_test.cc attention_test.cc observation_test.cc observer_test.cc past_traffic_test.cc pod_start_test.cc slot_advice_test.cc stops_test.cc symptoms_test.cc workloads_test.cc
  TEST_USES testing)
