dynamod_layer(local/apiserver/builtin
  USES
    base kube kube/builtin local/apiserver/identity local/apiserver/registry local/apiserver/store
    local/apiserver/validation
  SOURCES
    account_strategy.cc address_range.cc autoscaler_conversion.cc builtin_strategies.cc builtin_strategy.cc check.cc
    columns.cc defaults.cc edit.cc event_conversion.cc pod_defaults.cc pod_strategy.cc prepare.cc print.cc
    print_autoscaler.cc print_kinds.cc print_network.cc print_pod.cc print_storage.cc print_workload.cc
    review_strategy.cc selectable_fields.cc service_strategy.cc validate_access.cc validate_config.cc
    validate_container.cc validate_pod.cc validate_resources.cc validate_service.cc validate_workload.cc validation.cc
    workload_defaults.cc
  TESTS builtin_test.cc recorded_test.cc
  TEST_USES testing)
