dynamod_layer(kube/client
  USES base http kube kube/builtin kube/patch kube/schema
  SOURCES
    apply_plan.cc kind_lookup.cc manifest_apply.cc
    access.cc certificate_files.cc curl_options.cc exec_credentials.cc in_cluster.cc kube_client.cc kube_config.cc
    port_forward.cc rate_limit.cc token_file.cc watch_stream.cc
  TESTS
    certificate_files_test.cc curl_options_test.cc exec_credentials_test.cc in_cluster_test.cc kube_client_test.cc
    apply_plan_test.cc kube_config_test.cc port_forward_test.cc
  TEST_USES testing)
