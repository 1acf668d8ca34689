dynamod_layer(cli/services
  USES
    base cli/adapters cli/framework controllers/operator gateway gateway/tenants http install kinds kube/client kube/runtime
    protocol/engines protocol/telemetry ui
  SOURCES
    cluster_session.cc gateway_command.cc gateway_options.cc folder_flag.cc publish_flags.cc operator_command.cc operator_options.cc
    service_commands.cc
  TESTS operator_options_test.cc
  TEST_USES testing)

# For development: `make core`. It is not installed.
add_executable(dynamod-core core_main.cc)
target_link_libraries(dynamod-core PRIVATE dynamod_cli_services)
target_precompile_headers(dynamod-core REUSE_FROM dynamod_pch)
set_target_properties(dynamod-core PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/..)
