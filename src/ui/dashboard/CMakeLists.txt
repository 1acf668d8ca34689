dynamod_layer(ui/dashboard
  USES
    base http kinds kinds/worker kube kube/client protocol/lora protocol/placement protocol/telemetry ui ui/rollout ui/view ui/web
  SOURCES api_json.cc client_urls.cc dashboard.cc guard.cc model_details.cc playground.cc update_encoder.cc
  TESTS dashboard_test.cc
  TEST_USES testing)
